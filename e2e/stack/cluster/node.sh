# This is the first process of a node. It prepares the node's mounts and then executes the init program. Killing it stops all processes of
# the node. Arguments: working directory, node name, init program.
set -eu
dir=$1 name=$2 init=$3

# Mounts must not propagate to the host. Within the node they are shared, as the kubelet expects.
mount --make-rprivate /
mount --make-rshared /
mount -t proc proc /proc
echo "$name" >/proc/sys/kernel/hostname

mount --bind "$dir/varlib" /var/lib
mount --bind "$dir/varlog" /var/log
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p /run/lock

# The kubelet requires certain values of machine-wide sysctls. These files have those values, so that it does not change the host.
for file in "$dir"/sysctl/*; do
  mount --bind "$file" "/proc/sys/$(basename "$file" | tr . /)"
done

# The node needs the /sys of its network namespace, with the host's cgroups. The temporary mount is private, because unmounting it would
# otherwise also remove the new mounts.
mount --rbind /sys/fs/cgroup "$dir/cgroup"
mount --make-rprivate "$dir/cgroup"
mount -t sysfs sysfs /sys
mount --rbind "$dir/cgroup" /sys/fs/cgroup
umount -l "$dir/cgroup"
mount --make-rshared /sys

ip link set lo up
echo 1 >/proc/sys/net/ipv4/ip_forward
# Without a rate limit, every packet to an unreachable destination gets an ICMP error.
echo 0 >/proc/sys/net/ipv4/icmp_ratelimit

echo ready
exec "$init" </dev/null >/dev/null 2>&1
