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
import { type Step, showFunction, tourSteps } from "./tour.ts";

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
  readonly nodes: readonly ClusterNode[];
  readonly dataDir: string;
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

/** Returns the credentials, the tour for curl, and how other programs reach the same files. */
export function firstStepsText({ credentials, nodes, dataDir, isNewClient, adminToken }: StartedCluster): string {
  const steps: Step[] = [
    [
      "In another terminal, keep the credentials in C, and define show to print where the replicas are",
      `C=${credentials.clientId}:${credentials.secret}`,
      showFunction,
    ],
    ...tourSteps("curl", nodes, dataDir),
  ];
  // The tour kills the first node, so the remaining steps use the last.
  const last = nodes.at(-1);
  if (last !== undefined) {
    steps.push([
      "If you have installed the deposito command, log in with the secret as the password",
      `deposito login ${apiUrl(last)} --user ${credentials.clientId}`,
    ]);
  }
  const s3 = nodes.findLast((node) => node.s3 !== undefined)?.s3;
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
  return `\n${client}\n${credentialLines}\n${stepsText(steps)}`;
}

/** Returns each step as a comment and its commands, indented. */
export function stepsText(steps: readonly Step[]): string {
  return steps
    .map(([title, ...commands]) => `${dim(`  # ${title}`)}\n${commands.join("\n").replaceAll(/^/gm, "  ")}\n`)
    .join("\n");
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
