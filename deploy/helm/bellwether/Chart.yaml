apiVersion: v2
name: bellwether
description: A highly available single-leader cluster that speaks ZooKeeper's protocol
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: '>=1.27.0-0'
keywords: [zookeeper, coordination, raft]
annotations:
  licenses: Apache-2.0
