import { setTimeout as delay } from "node:timers/promises";
import type { Command } from "commander";
import {
  type AddNodeRequest,
  type ClusterNodeJson,
  DepositoProblem,
  type NodeMembershipJson,
  type UnsafeFileJson,
} from "../../client/index.ts";
import { CommandError } from "../command-error.ts";
import { type WaitOptions, withCommonOptions, withWait } from "../options.ts";
import { stillWaiting } from "../replicas.ts";
import { type CommonOptions, inSession, type Session } from "../session.ts";
import { unsafeFileText } from "../unsafe-files.ts";

interface NodeOptions extends CommonOptions, WaitOptions {
  readonly cancel?: boolean;
  readonly acceptDataLoss?: boolean;
}

const pollMs = 500;
/** The most files that are listed if they keep a drain from ending. */
const mostShown = 10;

export function addNode(program: Command): void {
  const node = program
    .command("node")
    .summary("add, drain and remove nodes")
    .description("Changes which nodes the running cluster has, while clients go on. Needs the admin token.");
  withCommonOptions(
    withWait(
      node
        .command("add <id> <peer>")
        .summary("let a node in")
        .description("Lets a node in that runs already and waits; <peer> is host:port, where its peer port answers."),
      "end only when it has caught up",
    ),
  ).action((id: string, peer: string, options: NodeOptions) =>
    inSession(options, async (session) => {
      const answer = await letIn(session, { id, peer: parsePeer(peer) }, options);
      // The node that answers may not have applied the change yet.
      const hasCaughtUp = (node: ClusterNodeJson) => node.membership !== "learner" || node.role === "storage";
      await told(session, answer, options, (node) => node !== undefined && hasCaughtUp(node));
    }),
  );
  withCommonOptions(
    withWait(
      node
        .command("drain <id>")
        .summary("have a node's replicas made elsewhere")
        .description(
          "Has the replicas of a node made elsewhere. It stays a member, and gets no new ones.\n" +
            "Says which files hold it up, if no other node can take them, and what would help.",
        ),
      "end only when it has none left",
    ).option("--cancel", "it keeps what it has, and takes replicas again"),
    { "--cancel": "always" },
  ).action((id: string, options: NodeOptions) =>
    inSession(options, async (session) => {
      const { signal } = session;
      const operator = session.operator();
      if (options.cancel === true)
        return await told(session, await operator.cancelDrain(id, { signal }), { ...options, wait: false }, () => true);
      await drain(session, id, options);
    }),
  );
  withCommonOptions(
    withWait(
      node
        .command("remove <id>")
        .summary("take a node out for good")
        .description("Takes a node out for good: others get its replicas first, then it is forgotten and ends itself."),
      "end only when it is gone",
    ).option("--accept-data-loss", "it never comes back: give up what only it has (`status --files` lists that)"),
    { "--accept-data-loss": "always" },
  ).action((id: string, options: NodeOptions) =>
    inSession(options, async (session) => {
      const { acceptDataLoss = false } = options;
      const answer = await session.operator().removeNode(id, { signal: session.signal, acceptDataLoss });
      await told(session, answer, options, (node) => node === undefined);
    }),
  );
  addRaiseLevel(node);
}

function addRaiseLevel(node: Command): void {
  withCommonOptions(
    node
      .command("raise-level")
      .summary("turn on what a new release brings")
      .description(
        "Turns on what a new release brings, as far as every node can follow. The leader does so by itself when all have\n" +
          "been up for a while. No node can go back to the older release afterwards.",
      ),
  ).action((options: CommonOptions) =>
    inSession(options, async (session) => {
      const { level } = await session.operator().raiseLevel({ signal: session.signal });
      session.output.result({ level }, String(level));
    }),
  );
}

/** Adds a node. With `--wait`, one that is being added already is waited for. */
async function letIn(session: Session, node: AddNodeRequest, { wait }: NodeOptions): Promise<NodeMembershipJson> {
  const { signal } = session;
  const operator = session.operator();
  try {
    return await operator.addNode(node, { signal });
  } catch (error) {
    if (wait !== true || !(error instanceof DepositoProblem) || error.slug !== "already-a-member") throw error;
    const { nodes } = await operator.cluster({ signal });
    const known = nodes.find(({ id }) => id === node.id);
    // A member that is not up may be the former node of this id, which must be removed first.
    if (known?.state !== "up" || known.membership !== "learner") throw error;
    return known;
  }
}

/** Drains a node, and lists the first files that no other node can take, with what would help. */
async function drain(session: Session, id: string, options: NodeOptions): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  const answer = await session.operator().drain(id, { signal });
  const held: UnsafeFileJson[] = [];
  for await (const file of session.operator().heldFiles(id, { signal })) if (held.push(file) > mostShown) break;
  const remedies = new Set(held.flatMap(({ remedy }) => remedy ?? []));
  const isInVain = remedies.has("add-node");
  if (options.wait === true && !isInVain) return await told(session, answer, options, isEmpty, texts.drained);
  const files = held.slice(0, mostShown).map((file) => `  ${unsafeFileText(file, output)}`);
  const lines = held.length === 0 ? [] : [texts.heldUp(id), ...files, ...(held.length > mostShown ? ["  …"] : [])];
  output.result({ ...answer, held }, [`${id}  ${texts.drains}`, ...lines]);
  for (const remedy of remedies) output.note(`${texts.labels.hint} ${texts.remedies[remedy]}`);
  if (options.wait === true) session.endAs("unsafe");
}

function isEmpty(node: ClusterNodeJson | undefined): boolean {
  return node === undefined || node.replicas.present + node.replicas.missing + node.replicas.doomed === 0;
}

/** Prints the result, and with `--wait` waits until the change has ended. */
async function told(
  session: Session,
  { id, membership }: NodeMembershipJson,
  options: NodeOptions,
  isDone: (node: ClusterNodeJson | undefined) => boolean,
  doneText?: string,
): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  if (options.wait !== true) return output.result({ id, membership }, `${id}  ${texts.memberships[membership]}`);
  const board = await output.openBoard(1, undefined);
  const transfer = board.begin(id);
  const endMs = performance.now() + 1000 * options.waitLimit;
  let most = 0;
  for (;;) {
    const { nodes } = await session.operator().cluster({ signal });
    const node = nodes.find((each) => each.id === id);
    if (isDone(node)) {
      const now = node?.membership ?? "removed";
      return output.result({ id, membership: now }, `${id}  ${(node && doneText) ?? texts.memberships[now]}`);
    }
    if (performance.now() > endMs) throw stillWaiting(session, id, options);
    const left = node?.replicas.present ?? 0;
    most = Math.max(most, left);
    transfer.moved(most - left, most);
    transfer.phase(texts.progress.replicasLeft(left));
    await delay(pollMs, undefined, { signal });
  }
}

/** `host:port`, with an IPv6 address in brackets. */
function parsePeer(text: string): { readonly host: string; readonly port: number } {
  const [, bracketed, plain, port] = /^(?:\[([^\]]+)\]|([^:]+)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  if (host !== undefined && Number(port) <= 65_535) return { host, port: Number(port) };
  throw new CommandError(
    "usage",
    `${text} is not the address of a peer port`,
    "write it as host:port, such as 10.0.0.4:4101",
  );
}
