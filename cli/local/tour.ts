/**
 * The tour of a local cluster: deposit a file, raise its replica count, kill a node that holds it, read it, and watch
 * the repair. `npm start` prints the steps for curl, and `deposito dev` for the command. A test keeps the README's
 * steps equal to these.
 */

import { shellQuote } from "../../client/display/shell-quote.ts";
import { apiUrl } from "../profile/api-url.ts";
import { type ClusterNode, pidFile } from "./cluster-file.ts";

/** An interactive zsh takes a pasted comment for a command, so a title has no quotes, brackets or semicolons. */
export type Step = readonly [title: string, ...commands: string[]];

/** Defines `show`, which the steps for curl need. It prints a file's record as in `safe n1:present n2:present`. */
export const showFunction = `show() { node -p 'r = JSON.parse(fs.readFileSync(0));
  [r.state, ...r.placement.map(p => p.node + ":" + p.state)].join(" ")'; }`;

/**
 * Returns the steps that these nodes allow. Those for curl expect the credentials in `$C`.
 *
 * The first node is sure to hold a replica, because a node keeps one of each new content that it receives. The content
 * is the time, so it is also new when somebody repeats the tour.
 */
export function tourSteps(tool: "curl" | "deposito", nodes: readonly ClusterNode[], dataDir: string): Step[] {
  const [holder, other = holder] = nodes;
  if (holder === undefined || other === undefined) return [];
  const commands = (tool === "curl" ? curlCommands : depositoCommands)(apiUrl(holder), apiUrl(other));
  const steps: Step[] = [[`Deposit a file with one replica, which ${holder.id} keeps`, commands.deposit]];
  if (nodes.length > 1) steps.push(["Ask for two replicas", commands.change]);
  // Fewer voters would lose their majority.
  if (nodes.filter(({ role }) => role === "voter").length < 3) return [...steps, ["Read the file", commands.read]];
  return [
    ...steps,
    // One step, because the repair would be over before somebody has pasted a second.
    [
      `Kill ${holder.id}, read the file through ${other.id}, and watch the lost replica return`,
      `kill -9 $(cat ${shellQuote(pidFile(dataDir, holder.id))})`,
      commands.read,
      `replicas() { ${commands.inspect}; }`,
      `while replicas | grep -w ${holder.id}; do sleep 2; done; replicas`,
    ],
  ];
}

type Commands = Readonly<Record<"deposit" | "change" | "read" | "inspect", string>>;

function curlCommands(holderUrl: string, otherUrl: string): Commands {
  const curl = "curl -fsSu $C";
  return {
    deposit: `date | ${curl} -T - -H 'Deposito-Replicas: 1' ${holderUrl}/v1/files/date.txt | show`,
    change: `${curl} -X PATCH -d '{"replicas": 2}' -H 'Content-Type: application/json' \\
  -H 'Prefer: wait=50' ${holderUrl}/v1/records/date.txt | show`,
    // If the killed node was the leader, a slow machine may still be electing the next one.
    read: `${curl} --retry 5 ${otherUrl}/v1/files/date.txt`,
    inspect: `${curl} --retry 5 ${otherUrl}/v1/records/date.txt | show`,
  };
}

function depositoCommands(holderUrl: string, otherUrl: string): Commands {
  return {
    deposit: `date | deposito put - --name date.txt --replicas 1 --endpoint ${holderUrl}`,
    change: "deposito replicas date.txt 2 --wait",
    read: `deposito cat date.txt --endpoint ${otherUrl}`,
    inspect: `deposito stat date.txt --endpoint ${otherUrl}`,
  };
}
