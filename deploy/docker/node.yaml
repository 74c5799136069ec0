# The image's default settings. Environment variables such as HOLDFAST_ID=a override them. To replace them all, mount your
# own file at /etc/holdfast/node.yaml.
listen: 0.0.0.0:7400
data: /data/node
http: http://0.0.0.0:7401
