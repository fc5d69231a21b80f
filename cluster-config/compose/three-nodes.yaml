# Runs three deposito nodes behind nginx, with S3 on port 9000 and the console on port 9001. Any one node may stop, but
# all three share this machine, and its disk unless you move their volumes. There is no default password, so first
# create secrets.env next to this file:
#   (umask 077; printf 'DEPOSITO_ROOT_USER=admin\nDEPOSITO_ROOT_PASSWORD=%s\n' "$(openssl rand -hex 24)" > secrets.env)
#   echo "DEPOSITO_JOIN_SECRET=$(openssl rand -hex 32)" >> secrets.env   # or the root password can add machines
# Then let the first node create the store, stop that run with Ctrl-C once it is ready, and start everything:
#   docker compose --file three-nodes.yaml up --detach node2 node3
#   docker compose --file three-nodes.yaml run --rm --use-aliases node1 server 'http://node{1...3}:9000/data'
#   docker compose --file three-nodes.yaml up --wait
# Before the first start, build the image in the root of the checkout, with the tag that `image:` names below:
#   docker build --tag deposito:VERSION .
# To encrypt files, add the line that `deposito encryption generate` prints to secrets.env, and keep a copy elsewhere.
name: deposito-cluster

# settings.json trusts proxies at private addresses, so publish no port of a node itself.
x-node: &node
  image: deposito:0.11.0
  # With --existing, the nodes wait if all their disks are empty, as when none is mounted.
  command: [server, --config, /etc/deposito/settings.json, "http://node{1...3}:9000/data", --existing]
  env_file: secrets.env
  networks: { default: { aliases: [nodes] } }
  healthcheck:
    test: [CMD, deposito, healthcheck]
    interval: 10s
    timeout: 10s
    start_period: 60s
  restart: unless-stopped
  stop_grace_period: 30s
  user: "1000:1000"
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  node1:
    <<: *node
    hostname: node1
    volumes: ["data1:/data", "./settings.json:/etc/deposito/settings.json:ro"]
  node2:
    <<: *node
    hostname: node2
    volumes: ["data2:/data", "./settings.json:/etc/deposito/settings.json:ro"]
  node3:
    <<: *node
    hostname: node3
    volumes: ["data3:/data", "./settings.json:/etc/deposito/settings.json:ro"]
  nginx:
    image: nginx:1.28-alpine
    ports: ["9000:9000", "9001:9001"]
    volumes: ["./nginx.conf:/etc/nginx/conf.d/default.conf:ro"]
    # nginx does not read resolv.conf, and Podman's name server has another address in each network.
    command:
      - sh
      - -ec
      - |
        mkdir -p /etc/nginx/nodes
        grep -E -m 1 '^nameserver +[0-9]+[.]' /etc/resolv.conf | while read -r _ address _; do
          echo "resolver $$address valid=2s ipv6=off;"
        done > /etc/nginx/nodes/resolver.conf
        echo 'set $$nodes nodes;' > /etc/nginx/nodes/name.conf
        exec nginx -g 'daemon off;'
    healthcheck:
      test: [CMD, curl, --fail, --silent, "http://127.0.0.1:9000/minio/health/ready"]
      interval: 10s
      timeout: 10s
      start_period: 60s
    restart: unless-stopped

volumes:
  data1:
  data2:
  data3:
