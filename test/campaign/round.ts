/** Runs one round of a campaign: load and faults on a cluster, followed by all audits. */

import { setTimeout as delay } from "node:timers/promises";
import type { Invocation } from "../linearizability/checker.ts";
import { runClients } from "../linearizability/clients.ts";
import { NamePool } from "../linearizability/name-pool.ts";
import { bytesOf, Recorder } from "../linearizability/recorder.ts";
import type { RecordBody } from "../support/api-client.ts";
import { pick, seededRandom } from "../support/seeded-random.ts";
import { sha256Of } from "../support/sha256.ts";
import { auditConvergence } from "./audits/convergence-audit.ts";
import { auditDisks } from "./audits/disk-audit.ts";
import { auditHistory } from "./audits/history-audit.ts";
import { auditReads } from "./audits/read-audit.ts";
import { auditResponses } from "./audits/response-audit.ts";
import { allFaults } from "./faults/all-faults.ts";
import type { Fault } from "./faults/fault.ts";
import type { FaultCoverage } from "./faults/fault-coverage.ts";
import { injectFaults } from "./faults/inject-faults.ts";
import type { LedgerState } from "./ledger.ts";
import { supervise, type UnexpectedExit } from "./node-control.ts";
import type { RotatingSecretClient } from "./rotating-secret-client.ts";
import type { Testbed } from "./testbed.ts";
import type { Violation } from "./violation.ts";
import { waitHealed } from "./wait-healed.ts";

export interface RoundOptions {
  readonly testbed: Testbed;
  /** Unique for each round of a cluster. It becomes part of file names and contents. */
  readonly tag: string;
  readonly seed: number;
  /** How long faults are injected before the audits. With 0, the round only starts the cluster and audits it. */
  readonly durationMs: number;
  /** The faults to draw from; all of them by default. */
  readonly faults?: readonly Fault[];
  readonly coverage: FaultCoverage;
  /** Ends fault injection early. The audits still run. */
  readonly stop: AbortSignal;
}

export interface RoundStats {
  /** Operations of the history, those with unknown outcome included. */
  readonly operations: number;
  /** How many of those have an unknown outcome. */
  readonly unknown: number;
  /** Acknowledged changes to names in the ledger. */
  readonly acknowledged: number;
  /** Reads made by the audits. */
  readonly reads: number;
  /** Intact replicas found on the disks that belong to records. */
  readonly replicas: number;
}

export interface RoundReport {
  readonly violations: readonly Violation[];
  readonly stats: RoundStats;
  readonly history: readonly Invocation[];
}

/** This many clients use plain HTTP, and as many use the library. */
const clients = 3;
const writers = 3;
const operationTimeoutMs = 3000;
/** Longer, because the library retries and tries other nodes. */
const libraryTimeoutMs = 10_000;
const namesInUse = 4;
const maxOperationsPerName = 400;
const maxUnknownPerName = 12;
/** The replica count of a file that is deposited without one. */
const defaultReplicas = 2;
const finalReaders = 8;
const finalAttempts = 10;
const finalRetryMs = 1000;
/** If a healed cluster has not responded within this time, the request is hung, not just slow. */
const finalTimeoutMs = 60_000;

/**
 * One round on a cluster: start, inject faults, heal, audit, stop.
 *
 *   clients on a few names (HTTP and library, with secret rotation) ──► history ──► checker
 *   writers ──► ledger ──► audit of every name on every node, records and disks (again in all later rounds)
 *   overlapping faults ──► all undone ──► healed in time?
 */
export async function runRound(options: RoundOptions): Promise<RoundReport> {
  const round = new Round(options);
  const supervision = new AbortController();
  const supervised = supervise(options.testbed.controls, (exit) => round.checkExit(exit), supervision.signal);
  try {
    await round.start();
    if (options.durationMs > 0) await round.runUnderFaults();
    await round.heal();
    await round.audit();
    supervision.abort();
    await supervised;
    await round.stop();
  } catch (error) {
    round.addViolation("not healed", String(error));
  } finally {
    supervision.abort();
    await supervised;
  }
  return round.report();
}

class Round {
  readonly #options: RoundOptions;
  readonly #violations: Violation[] = [];
  #acknowledged = 0;
  #reads = 0;
  #replicas = 0;
  readonly #names: NamePool;
  #client: RotatingSecretClient | undefined;
  #recorder: Recorder | undefined;
  #libraryRecorder: Recorder | undefined;
  #records: readonly RecordBody[] = [];

  constructor(options: RoundOptions) {
    this.#options = options;
    this.#names = new NamePool({
      prefix: `shared/${options.tag}`,
      activeNames: namesInUse,
      maxOperations: maxOperationsPerName,
      maxUnknown: maxUnknownPerName,
    });
  }

  addViolation(kind: Violation["kind"], text: string): void {
    this.#violations.push({ kind, text });
  }

  checkExit(exit: UnexpectedExit): void {
    if (!this.#options.testbed.rules.allowsExit(exit)) this.addViolation("ended", exit.text);
  }

  async start(): Promise<void> {
    const { testbed } = this.#options;
    testbed.responses.markFaulty();
    await testbed.cluster.start();
    this.#client = await testbed.client();
    this.#recorder = new Recorder(this.#client, operationTimeoutMs);
    this.#libraryRecorder = new Recorder(
      this.#client.createLibraryClient(seededRandom(this.#options.seed)),
      libraryTimeoutMs,
    );
  }

  /** Runs clients, writers and faults for the round's duration. Every fault is undone at the end. */
  async runUnderFaults(): Promise<void> {
    const { testbed, tag, seed, durationMs, faults = allFaults, coverage, stop } = this.#options;
    const { ledger } = testbed;
    const [client, recorder, libraryRecorder] = this.#requireStarted();
    const shared = { names: this.#names, count: clients, nodes: () => this.#nodes };
    const end = AbortSignal.any([AbortSignal.timeout(Math.round(durationMs)), stop]);
    const before = { acknowledged: ledger.totals.acknowledged, unexpectedResponses: ledger.unexpectedResponses.length };
    const onFailure = (fault: string, error: unknown) => this.addViolation("not healed", `${fault}: ${String(error)}`);
    const results = await Promise.allSettled([
      injectFaults(testbed, { faults, seed, coverage, end, onFailure }),
      runClients({ ...shared, recorder, tag, seed, end }),
      runClients({ ...shared, recorder: libraryRecorder, tag: `${tag}l`, seed: seed + clients, end }),
      client.rotateSecrets(seededRandom(seed), end),
      ledger.runWriters({ client, writers, nodes: () => this.#nodes, random: seededRandom(seed), end }),
    ]);
    // A rejection is a bug in the campaign itself, because no node behaviour can cause one.
    for (const result of results) if (result.status === "rejected") throw result.reason;
    this.#acknowledged = ledger.totals.acknowledged - before.acknowledged;
    for (const text of ledger.unexpectedResponses.slice(before.unexpectedResponses))
      this.addViolation("surprise", text);
  }

  async heal(): Promise<void> {
    const { testbed } = this.#options;
    await waitHealed(testbed);
    testbed.responses.markHealed(performance.now());
  }

  /** Reads every name from every node. */
  async audit(): Promise<void> {
    const [client] = this.#requireStarted();
    const { testbed } = this.#options;
    await this.#readSharedNames();
    const audit = await auditReads(client, this.#nodes, testbed.ledger);
    this.#violations.push(...audit.violations);
    this.#reads = audit.reads;
    this.#violations.push(...(await auditResponses(client, this.#nodes, this.#options.tag)));
    await this.#verifyDamaged();
    const listed = await auditConvergence(client, testbed);
    this.#violations.push(...listed.violations);
    this.#records = listed.records;
  }

  /** Stops the nodes cleanly and audits their disks. */
  async stop(): Promise<void> {
    const { testbed } = this.#options;
    await Promise.all(
      testbed.cluster.members.map(async (member) => {
        const { code } = await member.stop();
        if (code !== 0)
          this.addViolation("ended", `${member.id} got SIGTERM and exited with ${code}: ${member.stderr}`);
      }),
    );
    const { violations, replicas } = await auditDisks(testbed.cluster.members, this.#records);
    this.#violations.push(...violations);
    this.#replicas = replicas;
    testbed.rules.clearDamage();
  }

  report(): RoundReport {
    const { controls, logs, responses } = this.#options.testbed;
    for (const source of [this.#recorder, this.#libraryRecorder, this.#client])
      for (const text of source?.unexpectedResponses ?? []) this.addViolation("surprise", text);
    for (const text of responses.takeUnanswered()) this.addViolation("unanswered", text);
    const history = [this.#recorder, this.#libraryRecorder].flatMap((recorder) => recorder?.history ?? []);
    this.#violations.push(
      ...logs.violations(controls.map(({ member }) => member)),
      ...auditHistory(history).violations,
    );
    const stats = {
      operations: history.length,
      unknown: history.filter(({ outcome }) => outcome === undefined).length,
      acknowledged: this.#acknowledged,
      reads: this.#reads,
      replicas: this.#replicas,
    };
    return { violations: this.#violations, stats, history };
  }

  /**
   * Makes the holders notice damaged replicas, so that repair replaces them. Reading is not enough: a node serves a small
   * file from its cache, and the scrub may come after the round has ended.
   */
  async #verifyDamaged(): Promise<void> {
    const [client] = this.#requireStarted();
    const { ledger, rules } = this.#options.testbed;
    for (const { name, sha256 } of ledger.unchangedFiles()) {
      if (!rules.isDamaged(sha256)) continue;
      for (const node of this.#nodes) await client.verify(node, name).catch(() => undefined); // the disk audit catches failures
    }
  }

  /** Ends each shared name's history with a final read, and adds the result to the ledger. */
  async #readSharedNames(): Promise<void> {
    const [, recorder] = this.#requireStarted();
    const random = seededRandom(this.#options.seed);
    const queue = [...this.#names.all];
    const read = async () => {
      for (let name = queue.pop(); name !== undefined; name = queue.pop()) {
        const fileState = await this.#readFinalState(recorder, name, () => pick(this.#nodes, random));
        if (fileState === undefined) this.addViolation("not healed", `${name} cannot be read`);
        else this.#options.testbed.ledger.adopt(name, fileState);
      }
    };
    await Promise.all(Array.from({ length: finalReaders }, read));
  }

  async #readFinalState(recorder: Recorder, name: string, node: () => string): Promise<LedgerState | undefined> {
    for (let attempt = 0; attempt < finalAttempts; attempt++) {
      const observed = await recorder.perform("final", node(), name, { type: "retrieve" }, finalTimeoutMs);
      if (observed.type !== "result") await delay(finalRetryMs);
      else if (observed.result.type !== "found") return { type: "absent" };
      else return { type: "present", sha256: sha256Of(bytesOf(observed.result.value)), replicas: defaultReplicas };
    }
    return undefined;
  }

  get #nodes(): readonly string[] {
    return this.#options.testbed.cluster.members.map(({ id }) => id);
  }

  #requireStarted(): readonly [RotatingSecretClient, Recorder, Recorder] {
    if (this.#client === undefined || this.#recorder === undefined || this.#libraryRecorder === undefined)
      throw new Error("the round has not started");
    return [this.#client, this.#recorder, this.#libraryRecorder];
  }
}
