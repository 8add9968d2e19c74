# Pods find each other by name before they are ready, since a quorum comes before readiness.
apiVersion: v1
kind: Service
metadata: {name: baton-center}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: baton-center}
  ports:
    - {name: frames, port: 10000}
    - {name: http, port: 8180}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: baton-center}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: baton-center}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: baton-center}
spec:
  serviceName: baton-center
  replicas: 3
  podManagementPolicy: Parallel # None is ready before the others run.
  # ../upgrade.sh replaces the pods. With Parallel, a RollingUpdate would stop one while another is down.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  minReadySeconds: 10
  selector: {matchLabels: {app.kubernetes.io/name: baton-center}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: baton-center}
    spec:
      terminationGracePeriodSeconds: 30 # A stop takes 13 s at most.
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
          labelSelector: {matchLabels: {app.kubernetes.io/name: baton-center}}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: baton-center}}
      containers:
        - name: center
          image: baton
          imagePullPolicy: IfNotPresent
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
          command:
            - baton-center
            - --name=$(POD)
            - --data=/data
            - --listen=[::]:10000
            - --http=[::]:8180
            - "--peers=baton-center-0=baton-center-0.baton-center.$(NAMESPACE).svc:10000,\
              baton-center-1=baton-center-1.baton-center.$(NAMESPACE).svc:10000,\
              baton-center-2=baton-center-2.baton-center.$(NAMESPACE).svc:10000"
            - --replicas=3
            - --tls-dir=/tls/$(POD)
            - --auth
            - --log-format=json
          ports:
            - {name: frames, containerPort: 10000}
            - {name: http, containerPort: 8180}
          # The port opens when the data is read, which may take half an hour here.
          startupProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 2, failureThreshold: 900}
          livenessProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: "/readyz", port: http}, periodSeconds: 2, timeoutSeconds: 2}
          resources:
            # Request at least --memory-max, because a node that is short of memory first evicts the pods above their request.
            requests: {cpu: 250m, memory: 1536Mi}
            # A third of this is the center's --memory-max, near which new tasks are refused.
            limits: {memory: 4Gi}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        # Not a subPath, which would miss renewed certificates.
        - name: tls
          secret:
            secretName: baton-center
            defaultMode: 0440
            items:
              - {key: baton-center-0.ca.crt, path: baton-center-0/ca.crt}
              - {key: baton-center-0.tls.crt, path: baton-center-0/tls.crt}
              - {key: baton-center-0.tls.key, path: baton-center-0/tls.key}
              - {key: baton-center-1.ca.crt, path: baton-center-1/ca.crt}
              - {key: baton-center-1.tls.crt, path: baton-center-1/tls.crt}
              - {key: baton-center-1.tls.key, path: baton-center-1/tls.key}
              - {key: baton-center-2.ca.crt, path: baton-center-2/ca.crt}
              - {key: baton-center-2.tls.crt, path: baton-center-2/tls.crt}
              - {key: baton-center-2.tls.key, path: baton-center-2/tls.key}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
