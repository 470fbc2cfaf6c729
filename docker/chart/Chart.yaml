apiVersion: v2
name: quorate
description: The validator, signer, observers and gateways of one organisation in a Quorate network
type: application
version: 0.4.0
appVersion: "0.4.0"
# For sidecar containers, and for volumes that only one pod can mount.
kubeVersion: ">=1.29.0-0"
