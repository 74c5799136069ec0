# The image's default settings. Environment variables such as HOLDFAST_ID=a override them. To replace them all, mount your
# own file at /etc/holdfast/node.yaml.
# `[::]` means all interfaces, with IPv4 and IPv6. It also works on a host that has only one of them.
listen: '[::]:7400'
data: /data/node
http: 'http://[::]:7401'
