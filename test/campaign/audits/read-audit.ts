import { setTimeout as delay } from "node:timers/promises";
import type { ApiClient, RecordBody } from "../../support/api-client.ts";
import { sha256Of } from "../../support/sha256.ts";
import { knownState, type Ledger, type LedgerEntry, type LedgerState } from "../ledger.ts";
import type { Violation } from "../violation.ts";

const readers = 12;
const attempts = 8;
const retryMs = 1000;
const readTimeoutMs = 10_000;
const repairTimeoutMs = 30_000;

/** What the audit of one cluster saw. */
export interface ReadAudit {
  readonly violations: readonly Violation[];
  readonly reads: number;
}

/**
 * Reads every name of the ledger through every node of a cluster that is whole again, and holds the bytes against what was
 * acknowledged. Where an answer had been lost, the first node decides what happened, and the others must agree.
 */
export async function auditReads(client: ApiClient, nodes: readonly string[], ledger: Ledger): Promise<ReadAudit> {
  const violations: Violation[] = [];
  for (const node of nodes) {
    const queue = [...ledger.entries.values()];
    const read = async () => {
      for (let entry = queue.pop(); entry !== undefined; entry = queue.pop()) {
        const found = await readFileState(client, node, entry);
        if (found.violation !== undefined) violations.push(found.violation);
        else entry.possible = found.possible;
      }
    };
    await Promise.all(Array.from({ length: readers }, read));
  }
  return { violations, reads: nodes.length * ledger.entries.size };
}

/** What all nodes list, and what is wrong with it. */
export interface RecordAudit {
  readonly violations: readonly Violation[];
  readonly records: readonly RecordBody[];
}

/**
 * Holds the records that each node lists against the ledger and against each other; replicas that are being mended get their
 * time.
 */
export async function auditRecords(client: ApiClient, nodes: readonly string[], ledger: Ledger): Promise<RecordAudit> {
  const deadline = performance.now() + repairTimeoutMs;
  for (;;) {
    const audit = await auditRecordsOnce(client, nodes, ledger);
    // Where replicas are made or moved meanwhile, two nodes may be asked before and after.
    const isRepairing = audit.violations.some(({ kind }) => kind === "replicas") || !audit.nodesAgree;
    if (!isRepairing || performance.now() > deadline) return audit;
    await delay(retryMs);
  }
}

async function auditRecordsOnce(
  client: ApiClient,
  nodes: readonly string[],
  ledger: Ledger,
): Promise<RecordAudit & { readonly nodesAgree: boolean }> {
  const violations: Violation[] = [];
  const lists = await Promise.all(nodes.map(async (node) => (await client.allRecords(node)).map(withoutLocalState)));
  const [records = []] = lists;
  for (const [index, list] of lists.entries())
    if (JSON.stringify(list) !== JSON.stringify(records))
      violations.push({ kind: "lost", text: `${nodes[0]} and ${nodes[index]} list different records` });
  const nodesAgree = violations.length === 0;
  return { violations: [...violations, ...compareWithLedger(ledger, records)], records, nodesAgree };
}

type ReadResult =
  | { readonly possible: readonly LedgerState[]; readonly violation?: undefined }
  | { readonly violation: Violation };

/** What of the possible a node shows; it is asked again only while it does not answer, never after a wrong answer. */
async function readFileState(client: ApiClient, node: string, entry: LedgerEntry): Promise<ReadResult> {
  let lastResponse = "";
  for (let attempt = 0; attempt < attempts; attempt++) {
    if (attempt > 0) await delay(retryMs);
    try {
      const reply = await client.retrieve(node, entry.name, { timeoutMs: readTimeoutMs });
      lastResponse = `${reply.status} ${reply.slug ?? ""}`;
      if ([410, 429, 503].includes(reply.status)) continue;
      const sha256 = reply.status === 200 ? sha256Of(reply.bytes) : undefined;
      const possible = entry.possible.filter((fileState) => matchesResponse(fileState, reply.status, sha256));
      if (possible.length > 0) return { possible };
      return {
        violation: {
          kind: "lost",
          text: `${entry.name} from ${node}: ${lastResponse}${shortDigest(sha256)}, but ${describeExpected(entry)}`,
        },
      };
    } catch (error) {
      lastResponse = String(error);
    }
  }
  return { violation: { kind: "not healed", text: `${entry.name} cannot be read from ${node}: ${lastResponse}` } };
}

function matchesResponse(fileState: LedgerState, status: number, sha256: string | undefined): boolean {
  return fileState.type === "absent" ? status === 404 : sha256 === fileState.sha256;
}

function describeExpected({ possible }: LedgerEntry): string {
  return possible
    .map((fileState) =>
      fileState.type === "absent" ? "nothing stands there" : `it has the digest${shortDigest(fileState.sha256)}`,
    )
    .join(" or ");
}

function shortDigest(sha256: string | undefined): string {
  return sha256 === undefined ? "" : ` ${sha256.slice(0, 12)}…`;
}

/** Which nodes are there, and since when a replica is verified, is not of the record: each node hears it at its own time. */
function withoutLocalState({
  placement,
  state: _,
  remedy: __,
  ...record
}: RecordBody & { readonly state?: string; readonly remedy?: string }): RecordBody {
  const normalize = (state: RecordBody["placement"][number]["state"]) => (state === "away" ? "present" : state);
  return { ...record, placement: placement.map(({ node, state }) => ({ node, state: normalize(state) })) };
}

/** Holds the records against the ledger: the names, the counts, and a present replica for each that is wanted. */
function compareWithLedger(ledger: Ledger, records: readonly RecordBody[]): readonly Violation[] {
  const violations: Violation[] = [];
  const byName = new Map(records.map((record) => [record.name, record]));
  for (const entry of ledger.entries.values()) {
    const record = byName.get(entry.name);
    entry.possible = entry.possible.filter((fileState) =>
      fileState.type === "absent"
        ? record === undefined
        : record?.sha256 === fileState.sha256 && record.replicas === fileState.replicas,
    );
    if (knownState(entry) === undefined)
      violations.push({ kind: "lost", text: `the record of ${entry.name} is ${JSON.stringify(record)}` });
    byName.delete(entry.name);
  }
  for (const name of byName.keys()) violations.push({ kind: "lost", text: `${name} is listed, and was not deposited` });
  for (const { name, replicas, placement } of records) {
    const present = placement.filter(({ state }) => state === "present").length;
    if (present !== replicas || placement.length !== replicas)
      violations.push({ kind: "replicas", text: `${name} wants ${replicas}: ${JSON.stringify(placement)}` });
  }
  return violations;
}
