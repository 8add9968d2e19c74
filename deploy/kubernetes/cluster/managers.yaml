# Clients use this one.
apiVersion: v1
kind: Service
metadata: {name: baton}
spec:
  selector: {app.kubernetes.io/name: baton-manager}
  ports:
    - {name: frames, port: 7101}
    - {name: http, port: 8080}
    - {name: amqp, port: 5671}
---
# Pods find each other by name before they are ready, since a quorum comes before readiness.
apiVersion: v1
kind: Service
metadata: {name: baton-manager}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: baton-manager}
  ports:
    - {name: frames, port: 7101}
    - {name: http, port: 8080}
    - {name: amqp, port: 5671}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: baton-manager}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: baton-manager}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: baton-manager}
spec:
  serviceName: baton-manager
  replicas: 3
  podManagementPolicy: Parallel # None is ready before the others run.
  # ../upgrade.sh replaces the pods. With Parallel, a RollingUpdate would stop one while another is down.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  minReadySeconds: 10
  selector: {matchLabels: {app.kubernetes.io/name: baton-manager}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: baton-manager}
    spec:
      terminationGracePeriodSeconds: 30 # more than --drain and 13 s
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # With three zones or nodes, make it DoNotSchedule.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: baton-manager}}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: baton-manager}}
      containers:
        - name: manager
          image: baton
          imagePullPolicy: IfNotPresent
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
          command:
            - baton-manager
            - --name=$(POD)
            - --data=/data
            - --listen=[::]:7101
            - --advertise=$(POD).baton-manager.$(NAMESPACE).svc:7101
            - --http=[::]:8080
            - "--http-name=baton,baton.$(NAMESPACE),baton.$(NAMESPACE).svc,baton.$(NAMESPACE).svc.cluster.local,\
              baton-manager,baton-manager.$(NAMESPACE),baton-manager.$(NAMESPACE).svc,baton-manager.$(NAMESPACE).svc.cluster.local,\
              $(POD).baton-manager,$(POD).baton-manager.$(NAMESPACE),$(POD).baton-manager.$(NAMESPACE).svc,\
              $(POD).baton-manager.$(NAMESPACE).svc.cluster.local"
            - --amqp=[::]:5671
            - "--center=baton-center-0.baton-center.$(NAMESPACE).svc:10000,\
              baton-center-1.baton-center.$(NAMESPACE).svc:10000,\
              baton-center-2.baton-center.$(NAMESPACE).svc:10000"
            - --drain=5s
            - --tls-dir=/tls/$(POD)
            - --auth
            - --log-format=json
          ports:
            - {name: frames, containerPort: 7101}
            - {name: http, containerPort: 8080}
            - {name: amqp, containerPort: 5671}
          # The port opens when the data is read, which may take half an hour here.
          startupProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 2, failureThreshold: 900}
          livenessProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          # Producing goes on without a center, so its absence must not empty the service.
          readinessProbe: {httpGet: {path: "/readyz?exclude=center,registered", port: http}, periodSeconds: 2, timeoutSeconds: 2}
          resources:
            requests: {cpu: 250m, memory: 256Mi}
            limits: {memory: 1Gi}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        # Not a subPath, which would miss renewed certificates.
        - name: tls
          secret:
            secretName: baton-manager
            defaultMode: 0440
            items:
              - {key: baton-manager-0.ca.crt, path: baton-manager-0/ca.crt}
              - {key: baton-manager-0.tls.crt, path: baton-manager-0/tls.crt}
              - {key: baton-manager-0.tls.key, path: baton-manager-0/tls.key}
              - {key: baton-manager-1.ca.crt, path: baton-manager-1/ca.crt}
              - {key: baton-manager-1.tls.crt, path: baton-manager-1/tls.crt}
              - {key: baton-manager-1.tls.key, path: baton-manager-1/tls.key}
              - {key: baton-manager-2.ca.crt, path: baton-manager-2/ca.crt}
              - {key: baton-manager-2.tls.crt, path: baton-manager-2/tls.crt}
              - {key: baton-manager-2.tls.key, path: baton-manager-2/tls.key}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 20Gi}}
