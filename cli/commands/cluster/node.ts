/**
 * `deposito node add|set|drain|remove|prune|raise-level`: lets an operator change a running cluster's membership, and
 * finish an upgrade.
 */

import { setTimeout as delay } from "node:timers/promises";
import { type Command, Option } from "commander";
import {
  type AddNodeRequest,
  type ClusterNodeJson,
  DepositoProblem,
  type NodeEdit,
  type NodeMembershipJson,
  type UnsafeFileJson,
} from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { type WaitOptions, withWait } from "../../options/common-options.ts";
import { problemLines } from "../../output/problem-lines.ts";
import { unsafeFileText } from "../../output/unsafe-file-text.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { waitTimeoutError } from "../../stored-files/replica-status.ts";
import { addNodePrune } from "./node-prune.ts";

interface NodeOptions extends CommonOptions, WaitOptions {
  readonly cancel?: boolean;
  readonly acceptDataLoss?: boolean;
}

const machinePrefix = "machine:";
const pollMs = 500;
/** The maximum number of files to list when they block a drain. */
const maxListedFiles = 10;

export function addNode(program: Command): void {
  const node = program
    .command("node")
    .summary("add, change, drain and remove nodes")
    .description("Changes the membership of a running cluster without downtime. Requires the admin token.");
  clusterCommand(
    withWait(
      node
        .command("add <id> <peer>")
        .summary("add a node to the cluster")
        .description(
          "Adds a node that is already running and waiting to join. <peer> is the host:port of its peer port.",
        ),
      "wait until the node has caught up",
    ),
  ).run(async (session, id: string, peer: string, options: NodeOptions) => {
    const result = await addMember(session, { id, peer: parsePeer(peer) }, options);
    // The node that responds may not have applied the change yet.
    const hasCaughtUp = (node: ClusterNodeJson) => node.membership !== "learner" || node.role === "storage";
    await printOrWait(session, result, options, (node) => node !== undefined && hasCaughtUp(node));
  });
  addSet(node);
  clusterCommand(
    withWait(
      node
        .command("drain <id>")
        .summary("move a node's replicas to other nodes")
        .description(
          "Moves a node's replicas to other nodes. The node stays a member but receives no new replicas.\n" +
            "If no other node can take some replicas, lists the files that block the drain and suggests a fix.",
        ),
      "wait until the node has no replicas left",
    ).option("--cancel", "stop draining; the node keeps its remaining replicas and accepts new ones"),
    { "--cancel": "always" },
  ).run(async (session, id: string, options: NodeOptions) => {
    if (options.cancel !== true) return await drain(session, id, options);
    const result = await session.operator().cancelDrain(id, { signal: session.signal });
    await printOrWait(session, result, { ...options, wait: false }, () => true);
  });
  clusterCommand(
    withWait(
      node
        .command("remove <name>")
        .summary("remove a node or a machine permanently")
        .description(
          "Removes a node permanently. Its replicas move to other nodes first; then it leaves the cluster and exits.\n" +
            "A machine's name stands for all its nodes; write machine:NAME if a node has the same name.\n" +
            "Asks first if files would stay short of replicas, or if writes would then depend on a single machine.",
        ),
      "wait until the node or machine has been removed",
    )
      .option(
        "--accept-data-loss",
        "the node or machine will never return: give up the files that only it holds (`status --files` lists them)",
      )
      .option("-f, --force", "skip the confirmation"),
    { "--accept-data-loss": "always", "--force": "always" },
  ).run(remove);
  addNodePrune(node);
  addRaiseLevel(node);
}

function addSet(node: Command): void {
  clusterCommand(
    withWait(
      node
        .command("set <id>")
        .summary("change a node's role, zone or machine")
        .description("Changes a node's role, zone or machine while it runs. Votes and replicas then move as needed.")
        .addOption(
          new Option("--role <role>", "whether the node votes; with auto, the cluster chooses").choices([
            "voter",
            "storage",
            "auto",
          ]),
        )
        .option("--zone <name>", "the node's zone")
        .option("--machine <name>", "the machine that the node runs on; nodes on one machine fail together"),
      "wait until the node votes as a voter, or has stopped voting as a storage node",
    ),
    { "--role": "always", "--zone": "always", "--machine": "always" },
  ).run(async (session, id: string, options: NodeOptions & NodeEdit) => {
    const { role, zone, machine } = options;
    if ((role ?? zone ?? machine) === undefined)
      throw new CommandError("usage", `nothing to change for ${id}`, "give --role, --zone or --machine");
    const result = await session.operator().editNode(id, { role, zone, machine }, { signal: session.signal });
    const wanted = { voter: "voter", storage: "learner", auto: undefined }[role ?? "auto"];
    const isDone = (node: ClusterNodeJson | undefined) => wanted === undefined || node?.membership === wanted;
    const text = `${id}  ${session.output.texts.nodeChanged}`;
    if (options.wait !== true) return session.output.result(result, text);
    await printOrWait(session, result, options, isDone, session.output.texts.nodeChanged);
  });
}

function addRaiseLevel(node: Command): void {
  clusterCommand(
    node
      .command("raise-level")
      .summary("enable the features of a new release")
      .description(
        "Raises the cluster to the highest feature level that every node supports. The leader does this automatically once " +
          "all nodes have been up for a while. Afterwards, no node can be downgraded to the older release.",
      ),
  ).run(async (session) => {
    const { level } = await session.operator().raiseLevel({ signal: session.signal });
    session.output.result({ level }, String(level));
  });
}

/** Adds a node. With `--wait`, a node that is already being added is not an error, so the command can wait for it. */
async function addMember(session: Session, node: AddNodeRequest, { wait }: NodeOptions): Promise<NodeMembershipJson> {
  const { signal } = session;
  const operator = session.operator();
  try {
    return await operator.addNode(node, { signal });
  } catch (error) {
    if (wait !== true || !(error instanceof DepositoProblem) || error.slug !== "already-a-member") throw error;
    const { nodes } = await operator.cluster({ signal });
    const member = nodes.find(({ id }) => id === node.id);
    // A member that is down may be an earlier node with the same id, which must be removed first.
    if (member?.state !== "up" || member.membership !== "learner") throw error;
    return member;
  }
}

/** Drains a node. Lists the first few files that no other node can take, with hints on how to unblock them. */
async function drain(session: Session, id: string, options: NodeOptions): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  const result = await session.operator().drain(id, { signal });
  // A drain does not move set-aside blobs, so the disk is not free to be wiped afterwards.
  const problems = (await session.operator().cluster({ signal })).problems;
  const setAside = problems.find(({ code, subject }) => code === "blobs-set-aside" && subject === id);
  if (setAside !== undefined) for (const line of problemLines(setAside, output, process.stderr)) output.note(line);
  const held: UnsafeFileJson[] = [];
  for await (const file of session.operator().drainBlockers(id, { signal }))
    if (held.push(file) > maxListedFiles) break;
  const remedies = new Set(held.flatMap(({ remedy }) => remedy ?? []));
  const isBlocked = remedies.has("add-node");
  if (options.wait === true && !isBlocked) return await printOrWait(session, result, options, isEmpty, texts.drained);
  const files = held.slice(0, maxListedFiles).map((file) => `  ${unsafeFileText(file, output)}`);
  const lines =
    held.length === 0 ? [] : [texts.drainBlocked(id), ...files, ...(held.length > maxListedFiles ? ["  …"] : [])];
  output.result({ ...result, held }, [`${id}  ${texts.draining}`, ...lines]);
  for (const remedy of remedies) output.note(`${texts.labels.hint} ${texts.remedies[remedy]}`);
  if (options.wait === true) session.setExitReason("unsafe");
}

/** Removes the node with this id, or else the machine with this name. */
async function remove(session: Session, name: string, options: NodeOptions): Promise<void> {
  const { output, signal } = session;
  const { acceptDataLoss = false } = options;
  const operator = session.operator();
  const machine = await machineNamed(session, name, acceptDataLoss);
  if (machine === undefined) {
    const result = await operator.removeNode(name, { signal, acceptDataLoss });
    return await printOrWait(session, result, options, (node) => node === undefined);
  }
  let removal = await operator.removeMachine(machine, { signal, acceptDataLoss });
  if (options.wait === true) {
    await waitForNodes(session, machine, removal.nodes, options, (nodes) => nodes.length === 0);
    removal = { machine, membership: "removed", nodes: [] };
  }
  const subject = removal.nodes.length === 0 ? machine : `${machine} (${removal.nodes.join(", ")})`;
  output.result(removal, `${subject}  ${output.texts.memberships[removal.membership]}`);
}

/** The machine that `name` stands for; undefined if it is a node's id, or unknown. */
async function machineNamed(session: Session, name: string, acceptsLoss: boolean): Promise<string | undefined> {
  if (name.startsWith(machinePrefix)) return name.slice(machinePrefix.length);
  const { nodes } = await session.operator().cluster({ signal: session.signal });
  const onMachine = nodes.filter(({ machine }) => machine === name);
  if (onMachine.length === 0 || nodes.some(({ id }) => id === name)) return undefined;
  // A dead disk may have had its machine's name. Repeating its removal must not give up the data of the other disks.
  if (acceptsLoss && onMachine.some(({ state }) => state === "up")) {
    const { machineIsUp, machineIsUpHint } = session.output.texts;
    throw new CommandError("usage", machineIsUp(name), machineIsUpHint(name));
  }
  return name;
}

function isEmpty(node: ClusterNodeJson | undefined): boolean {
  return node === undefined || node.replicas.present + node.replicas.missing + node.replicas.doomed === 0;
}

/** Prints the result. With `--wait`, first polls the cluster until `isDone` holds for the node. */
async function printOrWait(
  session: Session,
  { id, membership }: NodeMembershipJson,
  options: NodeOptions,
  isDone: (node: ClusterNodeJson | undefined) => boolean,
  doneText?: string,
): Promise<void> {
  const { output } = session;
  const { texts } = output;
  if (options.wait !== true) return output.result({ id, membership }, `${id}  ${texts.memberships[membership]}`);
  const [node] = await waitForNodes(session, id, [id], options, ([each]) => isDone(each));
  const current = node?.membership ?? "removed";
  output.result({ id, membership: current }, `${id}  ${(node && doneText) ?? texts.memberships[current]}`);
}

/** Polls the cluster until `isDone` holds for those of `ids` that are members, and returns them. */
async function waitForNodes(
  session: Session,
  subject: string,
  ids: readonly string[],
  options: NodeOptions,
  isDone: (nodes: readonly ClusterNodeJson[]) => boolean,
): Promise<readonly ClusterNodeJson[]> {
  const { output, signal } = session;
  const { texts } = output;
  const progress = await output.openProgress(1, undefined);
  const transfer = progress.start(subject);
  const deadlineMs = performance.now() + 1000 * options.waitLimit;
  let initialReplicas = 0;
  for (;;) {
    const nodes = (await session.operator().cluster({ signal })).nodes.filter(({ id }) => ids.includes(id));
    if (isDone(nodes)) return nodes;
    if (performance.now() > deadlineMs) throw waitTimeoutError(session, subject, options);
    const remaining = nodes.reduce((sum, { replicas }) => sum + replicas.present, 0);
    initialReplicas = Math.max(initialReplicas, remaining);
    transfer.update(initialReplicas - remaining, initialReplicas);
    transfer.phase(texts.progress.replicasLeft(remaining));
    await delay(pollMs, undefined, { signal });
  }
}

/** Parses `host:port`. An IPv6 address goes in brackets. */
function parsePeer(text: string): { readonly host: string; readonly port: number } {
  const [, bracketed, plain, port] = /^(?:\[([^\]]+)\]|([^:]+)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  if (host !== undefined && Number(port) <= 65_535) return { host, port: Number(port) };
  throw new CommandError(
    "usage",
    `${text} is not a valid peer address`,
    "write it as host:port, such as 10.0.0.4:4101",
  );
}
