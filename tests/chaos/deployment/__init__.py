"""Installs a reference deployment of packaging/deployments as the manual does, and loses each datacenter in turn."""
