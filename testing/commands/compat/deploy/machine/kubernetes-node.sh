#!/bin/bash
# Runs inside the machine of machine.sh: starts a Kubernetes of one node, with a real kubelet, scheduler, kube-proxy and
# CoreDNS, and with Docker's images of Blumfeld. An earlier cluster is removed first.
#   kubernetes-node.sh up | down
set -eu
[ -e /prepared ] || { echo "run this inside the machine of machine.sh" >&2; exit 2; }
folder=/var/lib/cluster
ctr="ctr -a /run/pods/containerd.sock -n k8s.io"
volume_count=80

remove_cluster() {
  systemctl stop 'k8s-kube*' 'k8s-coredns*'
  if systemctl -q is-active k8s-containerd; then
    # A container that has ended has no task.
    for id in $($ctr tasks ls -q); do $ctr tasks rm -f "$id" &> /dev/null & done
    wait
    $ctr containers ls -q | xargs -r $ctr containers rm
  fi
  systemctl stop 'k8s-*'
  systemctl reset-failed
  for name in $(ip netns | grep -o '^cni-[^ ]*'); do ip netns del "$name"; done
  findmnt -rno TARGET | grep -E "^($folder|/run/pods)/" | sort -r | xargs -r umount -l
  rm -rf $folder /var/lib/cni
}

start() {
  systemd-run -q -u "k8s-$1" -p Delegate=yes -p TimeoutStopSec=5 -p WorkingDirectory=$folder "$(command -v "$1")" "${@:2}"
}

# The kubelet sets these at its start. It gets plain files, so that the host's kernel stays as it is.
shield_kernel() {
  local each file
  for each in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    if mountpoint -q "/proc/sys/${each%=*}"; then continue; fi
    file=$(mktemp -p /run)
    echo "${each#*=}" > "$file"
    mount --bind "$file" "/proc/sys/${each%=*}"
  done
  ln -sf null /dev/kmsg
}

write_settings() {
  local token
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" > tokens.csv
  openssl genrsa -out accounts.key 2048
  cat > $HOME/.kube/config << END
apiVersion: v1
kind: Config
current-context: tests
contexts: [{ name: tests, context: { cluster: machine, user: admin } }]
users: [{ name: admin, user: { token: "$token" } }]
clusters: [{ name: machine, cluster: { server: "https://192.0.2.1:6443", certificate-authority: $folder/apiserver.crt } }]
END
  cat > containerd.toml << END
version = 2
root = "/var/lib/pods"
state = "/run/pods"
grpc.address = "/run/pods/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
cni = { bin_dir = "/usr/lib/cni", conf_dir = "$folder/cni" }
END
  cat > cni/pods.conflist << END
{ "cniVersion": "1.0.0", "name": "pods", "plugins": [{ "type": "bridge", "bridge": "pods", "isDefaultGateway": true,
  "hairpinMode": true, "ipam": { "type": "host-local", "subnet": "198.51.100.0/24" } }] }
END
  cat > kubelet.yaml << END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/pods/containerd.sock
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
clusterDNS: [192.0.2.53]
clusterDomain: cluster.local
cgroupsPerQOS: false
enforceNodeAllocatable: []
evictionHard: { nodefs.available: 0% }
imageGCHighThresholdPercent: 100
localStorageCapacityIsolation: false
failSwapOn: false
oomScoreAdj: 0
END
  cat > Corefile << END
.:53 {
  bind 192.0.2.53
  kubernetes cluster.local {
    kubeconfig $HOME/.kube/config tests
    ttl 30
  }
  forward . 192.0.2.1
  cache 30
}
END
}

# Each volume has a lost+found, as a real disk does.
print_volumes() {
  echo '---
{ apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: kubernetes.io/no-provisioner, allowVolumeExpansion: true,
  metadata: { name: local, annotations: { storageclass.kubernetes.io/is-default-class: "true" } } }'
  for number in $(seq $volume_count); do
    mkdir -p disks/$number/lost+found
    echo "---
{ apiVersion: v1, kind: PersistentVolume, metadata: { name: disk-$number }, spec: { storageClassName: local,
  capacity: { storage: 100Gi }, accessModes: [ReadWriteOnce], local: { path: $folder/disks/$number },
  nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: Exists }] }] } } } }"
  done
}

# A small machine has too few cores for what the pods request. So the files run as they are, and admission lowers that.
print_policy() {
  for list in containers initContainers; do
    echo "---
{ apiVersion: admissionregistration.k8s.io/v1beta1, kind: MutatingAdmissionPolicy, metadata: { name: ${list,,} }, spec: {
  reinvocationPolicy: Never,
  matchConstraints: { resourceRules: [{ apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods] }] },
  matchConditions: [{ name: requests, expression: 'has(object.spec.$list) && has(object.spec.${list}[0].resources.requests)' }],
  mutations: [{ patchType: JSONPatch, jsonPatch: {
    expression: '[JSONPatch{op: \"add\", path: \"/spec/$list/0/resources/requests/cpu\", value: \"10m\"}]' } }] } }
---
{ apiVersion: admissionregistration.k8s.io/v1beta1, kind: MutatingAdmissionPolicyBinding, metadata: { name: ${list,,} },
  spec: { policyName: ${list,,} } }"
  done
}

remove_cluster
[ "$1" = up ] || exit 0
mkdir -p $folder/cni $HOME/.kube
cd $folder
shield_kernel
iptables -P FORWARD ACCEPT
ip addr replace 192.0.2.53/32 dev lo
ip route replace 203.0.113.0/24 dev lan
write_settings
start etcd --data-dir etcd --unsafe-no-fsync
start containerd --config containerd.toml
start kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=192.0.2.1 --bind-address=192.0.2.1 \
  --cert-dir=$folder --token-auth-file=tokens.csv --authorization-mode=RBAC --service-cluster-ip-range=203.0.113.0/24 \
  --service-account-issuer=https://kubernetes.default.svc --service-account-key-file=accounts.key \
  --service-account-signing-key-file=accounts.key \
  --feature-gates=MutatingAdmissionPolicy=true --runtime-config=admissionregistration.k8s.io/v1beta1=true
printf 'FROM debian:bookworm-slim\nENTRYPOINT ["bash", "-c", "trap exit TERM; sleep infinity & wait"]\n' |
  docker build -q -t localhost/pause:1 - > /dev/null
docker save localhost/pause:1 blumfeld | $ctr images import - > /dev/null
timeout 300 sh -c 'until kubectl get --raw /readyz > /dev/null 2>&1; do sleep 1; done'
config=--kubeconfig=$HOME/.kube/config
start kube-controller-manager $config --leader-elect=false --secure-port=0 --root-ca-file=apiserver.crt \
  --service-account-private-key-file=accounts.key
start kube-scheduler $config --leader-elect=false --secure-port=0
start kubelet $config --config=kubelet.yaml --root-dir=$folder/kubelet --node-ip=192.0.2.1 \
  --node-labels=topology.kubernetes.io/zone=zone-a
start kube-proxy $config --oom-score-adj=0 --conntrack-max-per-core=0 --conntrack-tcp-timeout-established=0 \
  --conntrack-tcp-timeout-close-wait=0
start coredns -conf Corefile
# The balancer avoids volumes that are nearly full, so they must not share the host's disk.
mkdir disks
mount -t tmpfs -o size=4g,mode=755 tmpfs disks
{ print_volumes; print_policy; } | kubectl create --validate=false -f - > /dev/null
timeout 300 sh -c 'until kubectl wait --for=condition=Ready node/machine > /dev/null 2>&1; do sleep 1; done'
