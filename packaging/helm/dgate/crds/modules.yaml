apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: modules.dgate.io
spec:
  group: dgate.io
  scope: Namespaced
  names:
    kind: Module
    listKind: ModuleList
    singular: module
    plural: modules
    categories:
    - dgate
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Accepted
      type: string
      jsonPath: .status.conditions[?(@.type=="Accepted")].status
    - name: Reason
      type: string
      jsonPath: .status.conditions[?(@.type=="Accepted")].reason
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        type: object
        required:
        - spec
        properties:
          spec:
            description: a TypeScript or JavaScript module, which ExtensionRef filters attach to rules, and the annotation dgate.io/modules to Ingresses
            type: object
            x-kubernetes-preserve-unknown-fields: true
            properties:
              moduleType:
                description: source language
                type: string
                enum:
                - typescript
                - javascript
                - ts
                - js
              moduleApi:
                description: 'version of the ctx API; auto: detected from the source'
                type: string
                enum:
                - auto
                - dgate1
                - dgate2
              scope:
                description: 'route: each route has its own instance of the module, with its own top-level variables; namespace: all routes share one. Without it, a file that a site lists has one per site'
                type: string
                enum:
                - route
                - namespace
              background:
                description: its timers outlive their request, and end with the module's instance
                type: boolean
              limits:
                type: object
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  cpu:
                    description: 'CPU time limit of one call; 0: limits.module_cpu_ms'
                    type: string
                    pattern: ^([0-9]+(\.[0-9]*)?(ns|us|µs|ms|s|m|h|d))+$
                  wall:
                    description: 'wall time limit of one call; 0: limits.module_wall_ms'
                    type: string
                    pattern: ^([0-9]+(\.[0-9]*)?(ns|us|µs|ms|s|m|h|d))+$
                  body:
                    description: 'maximum size in bytes of a body that is read or written; 0: limits.module_body_max'
                    type: integer
                    minimum: 0
                    maximum: 268435456
                  fetches:
                    description: 'maximum fetch() calls per request; 0: limits.module_fetches'
                    type: integer
                    minimum: 0
                    maximum: 10000
                  timers:
                    description: 'maximum active timers per request; 0: limits.module_timers'
                    type: integer
                    minimum: 0
                    maximum: 10000
                  logRate:
                    description: 'maximum log lines per second; 0: limits.module_log_rate'
                    type: integer
                    minimum: 0
                    maximum: 1000000
              schedules:
                description: cron expressions (five fields, UTC) at which the module's scheduled() is called; at most 16
                type: array
                maxItems: 256
                items:
                  type: string
                  maxLength: 256
              source:
                description: source code; or use configMapRef
                type: string
              builtin:
                description: built-in module, such as dgate:webhook, in place of source code
                type: string
              configMapRef:
                description: ConfigMap entry with the source code
                type: object
                required:
                - name
                - key
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  name:
                    description: ConfigMap in the same namespace
                    type: string
                  key:
                    description: key of the entry
                    type: string
              secrets:
                description: Secrets that getSecret("NAME/KEY") reads
                type: array
                maxItems: 16
                items:
                  type: object
                  required:
                  - name
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    name:
                      description: Secret in the same namespace
                      type: string
                    keys:
                      description: 'entries to read; default: all'
                      type: array
                      maxItems: 16
                      items:
                        type: string
              options:
                description: options that the module gets on each rule
                x-kubernetes-preserve-unknown-fields: true
          status:
            description: state of the object, written by DGate
            type: object
            x-kubernetes-preserve-unknown-fields: true
            properties:
              conditions:
                description: conditions by type
                type: array
                maxItems: 16
                items:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    type:
                      description: Accepted, or StorageShared for a Module
                      type: string
                    status:
                      description: True or False
                      type: string
                    reason:
                      description: stable code of the cause
                      type: string
                    message:
                      description: explanation, such as a compile error with its line
                      type: string
                    observedGeneration:
                      description: generation that the condition is about
                      type: integer
                    lastTransitionTime:
                      description: time of the last change of status
                      type: string
