apiVersion: v2
name: dgate
description: DGate as a Gateway API and Ingress controller
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.27.0-0"
keywords: [api-gateway, gateway-api, ingress]
