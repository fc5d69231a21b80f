/** Compares what every node serves and lists with the ledger of acknowledged changes. */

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

export interface ReadAudit {
  readonly violations: readonly Violation[];
  readonly reads: number;
}

/**
 * Reads every name in the ledger through every node of a healed cluster, and compares the bytes with what was
 * acknowledged. If a response was lost, the first node decides the outcome, and the others must agree.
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

/** The records that the nodes list, and the violations found in them. */
export interface RecordAudit {
  readonly violations: readonly Violation[];
  readonly records: readonly RecordBody[];
  /** Whether a node listed the wrong files. No repair in progress explains that, so the audit must not be repeated. */
  readonly isWrong: boolean;
}

/**
 * Compares each node's records with the ledger and with the other nodes' records. Allows time for repairs in progress.
 */
export async function auditRecords(client: ApiClient, nodes: readonly string[], ledger: Ledger): Promise<RecordAudit> {
  const deadline = performance.now() + repairTimeoutMs;
  for (;;) {
    const audit = await auditRecordsOnce(client, nodes, ledger);
    // While replicas are being created or moved, one node may be listed before a change and another after it.
    const isRepairing = audit.violations.some(({ kind }) => kind === "replicas") || !audit.nodesAgree;
    if (audit.isWrong || !isRepairing || performance.now() > deadline) return audit;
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
  const mismatches = compareWithLedger(ledger, records);
  const contents = new Set(lists.map((list) => JSON.stringify(list.map(({ name, sha256 }) => [name, sha256]))));
  const isWrong = contents.size > 1 || mismatches.some(({ kind }) => kind === "lost");
  return { violations: [...violations, ...mismatches], records, isWrong, nodesAgree };
}

type ReadResult =
  { readonly possible: readonly LedgerState[]; readonly violation?: undefined } | { readonly violation: Violation };

/**
 * Finds which of the possible states a node serves. Retries only if the node is unavailable, never after a wrong
 * response.
 */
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
      fileState.type === "absent" ? "it should not exist" : `it should have the digest${shortDigest(fileState.sha256)}`,
    )
    .join(" or ");
}

function shortDigest(sha256: string | undefined): string {
  return sha256 === undefined ? "" : ` ${sha256.slice(0, 12)}…`;
}

/**
 * Drops node liveness and verification times. They are not part of the record, and each node learns them at a different
 * time.
 */
function withoutLocalState({
  placement,
  state: _,
  remedy: __,
  ...record
}: RecordBody & { readonly state?: string; readonly remedy?: string }): RecordBody {
  const normalize = (state: RecordBody["placement"][number]["state"]) => (state === "away" ? "present" : state);
  return { ...record, placement: placement.map(({ node, state }) => ({ node, state: normalize(state) })) };
}

/** Compares the records with the ledger: names, replica counts, and that every wanted replica is present. */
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
  for (const name of byName.keys())
    violations.push({ kind: "lost", text: `${name} is listed, but was never deposited` });
  for (const { name, replicas, placement } of records) {
    const present = placement.filter(({ state }) => state === "present").length;
    if (present !== replicas || placement.length !== replicas)
      violations.push({ kind: "replicas", text: `${name} wants ${replicas}: ${JSON.stringify(placement)}` });
  }
  return violations;
}
