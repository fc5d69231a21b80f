apiVersion: v2
name: deposito
description: A replicated, S3-compatible file store
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.25.0-0"
keywords: [s3, storage]
