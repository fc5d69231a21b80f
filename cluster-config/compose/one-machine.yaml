# Runs one deposito server, with S3 on port 9000 and the console on port 9001. There is no default password, so first
# create secrets.env next to this file:
#   (umask 077; printf 'DEPOSITO_ROOT_USER=admin\nDEPOSITO_ROOT_PASSWORD=%s\n' "$(openssl rand -hex 24)" > secrets.env)
# Then create the store by hand, stop that run with Ctrl-C once it is ready, and start the container:
#   docker compose --file one-machine.yaml run --rm deposito server /data
#   docker compose --file one-machine.yaml up --wait
# Before the first start, build the image in the root of the checkout, with the tag that `image:` names below:
#   docker build --tag deposito:VERSION .
# To encrypt files, add the line that `deposito encryption generate` prints to secrets.env, and keep a copy elsewhere.
# To be told of problems, add a line such as DEPOSITO_NOTIFY=https://ntfy.sh/YOUR-TOPIC to secrets.env.
name: deposito
services:
  deposito:
    image: deposito:0.11.0
    # With --existing, a disk that is not mounted is refused, and the start is repeated until it is.
    command: [server, /data, --existing]
    env_file: secrets.env
    ports: ["9000:9000", "9001:9001"]
    volumes: ["data:/data"]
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
volumes:
  data:
