apiVersion: v2
name: quorate
description: The validator, signer, observers and gateways of one organisation in a Quorate network
type: application
version: 0.4.0
appVersion: "0.4.0"
# Earlier kubelets ignore fsGroup for volumes that only one pod can mount, so that a node could not write its keys.
kubeVersion: ">=1.32.0-0"
