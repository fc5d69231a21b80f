# Lends the host's folder /mnt/spare on port 9700, as a backup or a standby. First build the image in the root of
# the checkout, with the tag that `image:` names below:
#   docker build --tag deposito:VERSION .
# Then lend the folder by hand, with the name at which the server reaches this machine. Stop that run with Ctrl-C once
# it has printed the line for the server:
#   chown 1000:1000 /mnt/spare
#   docker compose --file lend.yaml run --rm lend lend /data --quota 100GiB --advertise spare.example.com
#   docker compose --file lend.yaml up --wait
name: deposito-lend
services:
  lend:
    image: deposito:0.11.0
    # Without --quota, a disk that is not mounted is refused, and the start is repeated until it is.
    command: [lend, /data, --hide-key]
    ports: ["9700:9700"]
    volumes: ["/mnt/spare:/data"]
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
