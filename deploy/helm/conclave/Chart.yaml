apiVersion: v2
name: conclave
description: A consistent key-value store that replaces the etcd server
type: application
# The packages carry the number of their release in both fields.
version: 0.0.0-dev
appVersion: dev
