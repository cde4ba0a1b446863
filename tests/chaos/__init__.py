"""The chaos test: real databases under random faults, judged by what their clients saw. See `run`."""
