---
galaxy_info:
  description: Connects Fairway's checks and shipped hooks to existing PostgreSQL servers.
  author: The Fairway project
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
