apiVersion: kubevirt.io/v1
kind: VirtualMachine
metadata:
  labels:
    app.kubernetes.io/managed-by: guestcluster
    guestcluster.opdev.io/instance: crc-pool-0
    guestcluster.opdev.io/instance-uid: instance-uid
  name: gc-crc-pool-0-0123456789abcdef
  namespace: clusters
  ownerReferences:
  - apiVersion: guestcluster.opdev.io/v1alpha1
    controller: true
    kind: ClusterInstance
    name: crc-pool-0
    uid: instance-uid
spec:
  runStrategy: Always
  template:
    metadata:
      labels:
        app.kubernetes.io/managed-by: guestcluster
        guestcluster.opdev.io/endpoint: instance-uid
        guestcluster.opdev.io/instance: crc-pool-0
        guestcluster.opdev.io/instance-uid: instance-uid
    spec:
      architecture: amd64
      domain:
        clock:
          utc: {}
        cpu:
          cores: 4
        devices:
          autoattachMemBalloon: false
          disks:
          - bootOrder: 1
            disk:
              bus: virtio
            name: root
          interfaces:
          - masquerade: {}
            model: virtio
            name: default
          rng: {}
        firmware:
          bootloader:
            efi:
              secureBoot: false
        machine:
          type: q35
        memory:
          guest: 14Gi
        resources:
          requests:
            cpu: 1500m
      evictionStrategy: None
      networks:
      - name: default
        pod: {}
      nodeSelector:
        kubernetes.io/arch: amd64
      readinessProbe:
        failureThreshold: 3
        periodSeconds: 5
        successThreshold: 1
        tcpSocket:
          port: 6443
        timeoutSeconds: 3
      terminationGracePeriodSeconds: 0
      volumes:
      - dataVolume:
          name: gc-crc-pool-0-0123456789abcdef
        name: root
status: {}
