"""The documentation of the action of the same name, which runs on the control machine."""

DOCUMENTATION = """
module: stage
short_description: Report whether the files of a name server have hooks
description: Runs on the control machine, reads fairway.yaml and the files that it includes, and returns C(has_hooks).
extends_documentation_fragment: fairway.gslb.internal
options:
  directory: {type: str, required: true, description: The value of fairway_directory.}
  files: {type: dict, required: true, description: The value of fairway_files.}
"""
