/**
 * The texts that `npm start` and `deposito dev` print about a local cluster: the node table, example commands and
 * notices about exited nodes. Colours and bold appear only on a terminal.
 */

import { relative } from "node:path";
import { styleText } from "node:util";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { baseUrlOf, formatAddress } from "../../node/base/addresses.ts";
import { mainFile } from "../../node/server/server.ts";
import { tableLines } from "../output/table.ts";
import { escapeControls } from "../output/terminal-text.ts";
import { apiUrl } from "../profile/api-url.ts";
import type { Credentials } from "./cluster-api.ts";
import type { ClusterNode } from "./cluster-file.ts";

const bold = (text: string) => styleText("bold", text, { stream: process.stdout });
const dim = (text: string) => styleText("dim", text, { stream: process.stdout });
const green = (text: string) => styleText("green", text, { stream: process.stdout });

export interface RunningNode {
  readonly node: ClusterNode;
  readonly pid: number | undefined;
}

/** The facts about a started cluster that the example commands need. */
export interface StartedCluster {
  readonly credentials: Credentials;
  readonly isNewClient: boolean;
  readonly nodes: readonly RunningNode[];
  readonly leader: string;
  readonly adminToken: string;
}

/** Returns a table of the nodes with the leader highlighted, followed by the console's URL. */
export async function nodesText(cluster: string, nodes: readonly RunningNode[], leader: string): Promise<string> {
  const rows = nodes.map(({ node, pid }) => [
    node.id,
    node.id === leader ? "leader" : node.role === "voter" ? "follower" : "storage",
    apiUrl(node),
    node.peer.port,
    pid ?? "-",
  ]);
  const [head = "", ...body] = await tableLines(["node", "role", "API", "peer port", "process"], rows);
  const marked = body.map((line, index) => (nodes[index]?.node.id === leader ? green(line) : line));
  const lines = [dim(head), ...marked].map((line) => `  ${line}`);
  const pages = nodes.slice(0, 1).map(({ node }) => `\n  Console: ${bold(`${apiUrl(node)}/console`)}\n`);
  return `\n${bold(`The cluster ${escapeControls(cluster, process.stdout)} is up.`)}\n\n${lines.join("\n")}\n${pages.join("")}`;
}

/** The notice for a node that is running but is not a cluster member. */
export function nonMemberText(id: string, peer: ClusterNode["peer"]): string {
  return `\n${id} is not a member of the cluster. Add it in the console, or with: deposito node add ${id} ${formatAddress(peer)}\n`;
}

/**
 * Returns the credentials and example commands: deposit a file, retrieve it from another node, change its replica
 * count, list files, show the cluster, kill the leader and retrieve the file again.
 */
export function firstStepsText({ credentials, nodes, leader, isNewClient, adminToken }: StartedCluster): string {
  const urls = nodes.map(({ node }) => apiUrl(node));
  const [firstUrl = ""] = urls;
  const secondUrl = urls[1] ?? firstUrl;
  const survivor = nodes.find(({ node }) => node.id !== leader)?.node;
  const leaderPid = nodes.find(({ node }) => node.id === leader)?.pid;
  const count = Math.min(3, nodes.length);
  const retrieve = (url: string) =>
    `curl -su $C ${url}/v1/files/README.md | cmp - README.md && echo "the same, bit for bit"`;
  const steps: [string, ...string[]][] = [
    ["Keep the client's id and secret in a variable", `C=${credentials.clientId}:${credentials.secret}`],
    [
      `Deposit a file with ${count} ${count === 1 ? "replica" : "replicas"}; any node accepts it`,
      `curl -u $C -T README.md -H 'Deposito-Replicas: ${count}' ${firstUrl}/v1/files/README.md`,
    ],
    ["Retrieve it from another node", retrieve(secondUrl)],
  ];
  if (count > 1) {
    steps.push([
      "Change the number of replicas",
      `curl -u $C -X PATCH -H 'Content-Type: application/json' -d '{"replicas":${count - 1}}' ${firstUrl}/v1/records/README.md`,
    ]);
  }
  steps.push(["List what you deposited", `curl -u $C '${firstUrl}/v1/records'`]);
  steps.push(["Show the cluster status", `curl -u $C ${firstUrl}/v1/cluster`]);
  steps.push([
    "Use the command (npm run build && npm install --global .); the password is the secret",
    `deposito login ${firstUrl} --user ${credentials.clientId}`,
  ]);
  // Two nodes lose their majority if one is killed, and a leader that was not started here has no known process id.
  if (survivor !== undefined && leaderPid !== undefined && count > 2) {
    steps.push([
      `Kill the leader, ${leader}, and get the file again`,
      `kill -9 ${leaderPid}`,
      retrieve(apiUrl(survivor)),
    ]);
  }
  const s3 = nodes.find(({ node }) => node.s3 !== undefined)?.node.s3;
  if (s3 !== undefined) {
    const keys = `AWS_ACCESS_KEY_ID=${credentials.clientId} AWS_SECRET_ACCESS_KEY=${credentials.secret}`;
    const url = baseUrlOf(s3, { isSecure: false });
    steps.push([
      "Access the same files through S3",
      `export ${keys} AWS_DEFAULT_REGION=us-east-1`,
      `aws --endpoint-url ${url} s3 ls s3://all-files`,
      `rclone ls ":s3,provider=Other,env_auth,endpoint='${url}':all-files"`, // rclone needs the inner quotes
    ]);
  }
  const client = `  client ${isNewClient ? "(registered now, remembered for the next start)" : "(the same as last time)"}`;
  const credentialLines = `    id      ${credentials.clientId}\n    secret  ${credentials.secret}\n\n  operators\n    token   ${adminToken}\n`;
  const texts = steps.map(
    ([title, ...lines]) => `${dim(`  # ${title}`)}\n${lines.map((line) => `  ${line}`).join("\n")}\n`,
  );
  return `\n${client}\n${credentialLines}\n${texts.join("\n")}`;
}

/**
 * Returns the command that starts one node manually from the current folder. `node` is the command for this Node.js.
 */
export function serveCommand(node: string, configFile: string, secretsFile: string, id: string): string {
  const shortPath = (path: string) => {
    const relativePath = relative(process.cwd(), path);
    return shellQuote(relativePath.startsWith("..") ? path : relativePath);
  };
  return `${node} ${shortPath(mainFile)} serve --config ${shortPath(configFile)} --node ${id} --secrets ${shortPath(secretsFile)}`;
}

/** The notice for a node that exited while the cluster was running. */
export function nodeExitedText(
  id: string,
  exitStatus: string,
  stderr: string,
  command: string,
  canPrompt: boolean,
): string {
  const reason = stderr === "" ? "" : `\n  ${stderr.split("\n").slice(-3).join("\n  ")}`;
  const restartHint = canPrompt
    ? `Press r and Enter to start it again, or run:\n  ${command}`
    : `Start it again with:\n  ${command}`;
  return `\n${bold(`${id} exited (${exitStatus}).`)} The cluster keeps serving while a majority of voters is running.${reason}\n${restartHint}\n`;
}
