# An example of consumers: agents for the queue `default`. scaling.yaml sets their number.
apiVersion: apps/v1
kind: Deployment
metadata: {name: baton-worker}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: baton-worker}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: baton-worker}
    spec:
      terminationGracePeriodSeconds: 90 # more than --drain, in which a pod that is removed finishes its tasks
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: agent
          image: baton-agent
          imagePullPolicy: IfNotPresent
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            # Not `baton`: managers whose disks are nearly full leave that service, and only consumers can make room.
            - {name: BATON_MANAGER, value: "baton-manager.$(NAMESPACE).svc:7101"}
            - {name: BATON_TLS_DIR, value: /tls}
          command: [baton, agent, --name=$(POD), --slots=4, --work-dir=/data/tasks, --drain=80s, --log-format=json]
          resources:
            requests: {cpu: 250m, memory: 256Mi}
          volumeMounts:
            - {name: tls, mountPath: /tls, readOnly: true}
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tls, secret: {secretName: baton-user-worker, defaultMode: 0440}}
        - {name: data, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
