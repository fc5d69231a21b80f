/** The template of the Docker Compose file that `deposito init` generates. */

/**
 * Every machine uses the same file. The container uses the host network, because the nodes listen on the addresses in
 * `cluster.json`.
 */
export function composeFile(version: string): string {
  return `# Run on each machine, with the id of its node: DEPOSITO_NODE=n1 docker compose up -d
name: deposito
services:
  node:
    image: deposito:${version}
    command: ["serve", "--config", "/etc/deposito/cluster.json", "--node", "\${DEPOSITO_NODE:?set it to the id of this node, such as n1}"]
    env_file: secrets.env
    network_mode: host
    restart: unless-stopped
    stop_grace_period: 15s
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ulimits:
      nofile: 65536
    volumes:
      - ./cluster.json:/etc/deposito/cluster.json:ro
      - data:/data
volumes:
  data:
`;
}
