apiVersion: v2
name: chasqui
description: A replicated chat server
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.26.0-0"
