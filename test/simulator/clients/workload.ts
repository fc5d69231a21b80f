/** Runs the simulated clients, records their operations and results, and checks that history for linearizability. */

import { hash } from "node:crypto";
import type { Clock } from "../../../node/base/clock.ts";
import { type DepositoError, hasCode } from "../../../node/base/errors.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import type { Preconditions } from "../../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import type { DepositRequest } from "../../../node/service/request/file-requests.ts";
import { RequestIdempotency, type RequestIdentity } from "../../../node/service/request/idempotency.ts";
import type { Service } from "../../../node/service/service.ts";
import { checkHistory, type Invocation } from "../../linearizability/checker.ts";
import { findCreateOnlyViolation } from "../../linearizability/create-only.ts";
import type { FileOperation, FileResult } from "../../linearizability/file-model.ts";
import { findStaleRead, type VersionRead } from "../../linearizability/monotonic-reads.ts";
import { assertCheck, Violation } from "../checkers/violation.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { makeNodeLag } from "../scenarios/replica-moves.ts";
import type { World } from "../world.ts";
import { bytesOf, type CallResult, type Credentials, callNode, isRefusedUntilUpgraded } from "./call-node.ts";
import { EncryptingClient } from "./encrypting-client.ts";
import { runMultipartClient } from "./multipart-client.ts";
import { ObjectLockClient } from "./object-lock-client.ts";
import { PublishingClients } from "./publishing-clients.ts";
import { runRemoteOperator, runRemoteRule } from "./remote-operator.ts";
import { runRenameClient } from "./rename-client.ts";
import { uploadInParts } from "./resumable-upload-client.ts";
import { S3VersioningClient } from "./s3-versioning-client.ts";
import { noPreconditions, SimulatedClient } from "./simulated-client.ts";
import { SubscribingClient } from "./subscribing-client.ts";
import { TieringClient } from "./tiering-client.ts";
import { VersionHistoryClient } from "./version-history-client.ts";

type Observation =
  | { readonly type: "result"; readonly result: FileResult }
  | { readonly type: "unknown" }
  | { readonly type: "without-effect" };

/** The context of a client's call inside the coordinator's process. */
interface CallContext {
  readonly node: NodeId;
  readonly service: Service;
  readonly clock: Clock;
  readonly random: SeededRandom;
  /** The idempotency key, if the client retries until it gets a response. */
  readonly key: string | undefined;
  /** When the first attempt was sent. */
  readonly calledAt: number;
  /** The file version returned to the client. */
  shown?: number;
}

const maxThinkMs = 1500;
/** How often all clients try to create the same name. */
const raceIntervalMs = 4000;
/** With a shorter command window, a request is forgotten before it is retried. */
const longWindowEntries = 1000;
const unknown: Observation = { type: "unknown" };

export class Workload {
  readonly history: Invocation[] = [];
  readonly versionHistoryClient: VersionHistoryClient;
  /** This client and the next four are optional; the plan selects them. */
  readonly publishingClients: PublishingClients | undefined;
  readonly objectLockClient: ObjectLockClient | undefined;
  readonly s3VersioningClient: S3VersioningClient | undefined;
  readonly encryptingClient: EncryptingClient | undefined;
  readonly subscribingClient: SubscribingClient | undefined;
  /** Set if the run has remotes. */
  readonly tieringClient: TieringClient | undefined;
  readonly #world: World;
  readonly #credentials: Credentials;
  readonly #names: string[];
  /** Files whose content never changes. */
  readonly #stableNames: readonly string[];
  /** Every value that was sent, by the SHA-256 of its content. */
  readonly #values = new Map<string, string>();
  readonly #uploaded: string[] = [];
  readonly #versionReads: VersionRead[] = [];
  #races = 0;
  #sent = 0;
  #keys = 0;
  #isDone = false;

  constructor(world: World, credentials: Credentials) {
    this.#world = world;
    this.#credentials = credentials;
    this.versionHistoryClient = new VersionHistoryClient(world);
    const { others } = world.plan;
    this.publishingClients = others.includes("publishers") ? new PublishingClients(world) : undefined;
    this.objectLockClient = others.includes("archivist") ? new ObjectLockClient(world) : undefined;
    this.s3VersioningClient = others.includes("versioner") ? new S3VersioningClient(world) : undefined;
    this.encryptingClient = others.includes("encrypter") ? new EncryptingClient(world) : undefined;
    this.subscribingClient = others.includes("subscriber") ? new SubscribingClient(world) : undefined;
    this.tieringClient = world.plan.remotes > 0 ? new TieringClient(world) : undefined;
    this.#names = Array.from({ length: world.plan.names }, (_, at) => `f${at + 1}`);
    if (world.plan.upgradesAfter !== undefined) this.#names.push("folder/");
    this.#stableNames = Array.from({ length: world.plan.stableFiles }, (_, at) => `kept-${at + 1}`);
  }

  async listRecords(service: Service): Promise<readonly FileRecord[]> {
    const { clientId, secret } = this.#credentials;
    const grant = await service.authenticate({ clientId, secret });
    const all = { prefix: "", delimiter: undefined, after: undefined, limit: 1000 };
    return (await service.list({ grant, ...all })).records;
  }

  get names(): readonly string[] {
    return [...this.#names, ...this.#stableNames];
  }

  /** The names that several clients tried to create. */
  get contested(): readonly string[] {
    return Array.from({ length: this.#races }, (_, at) => contested(at + 1));
  }

  /** The names of resumable uploads, whether or not they completed. */
  get uploaded(): readonly string[] {
    return this.#uploaded;
  }

  /** Runs until `end` is called, and resolves when every client's last call has finished. */
  async run(): Promise<void> {
    const { plan } = this.#world;
    const clients = Array.from({ length: plan.clients }, (_, at) => this.#runClient(`c${at + 1}`));
    const tasks = this.#stableNames.map((name) => this.#runStableFileClient(name));
    if (plan.hurtsCopies) tasks.push(this.#runUploader());
    if (plan.others.includes("joiner")) tasks.push(runMultipartClient(this.#world, () => this.#isDone));
    const renamed = `renamed-of-${plan.seed}`;
    this.#values.set(hash("sha256", bytesOf(renamed)), renamed);
    tasks.push(runRenameClient(this.#world, this.#credentials, renamed, () => this.#isDone));
    for (const other of [
      this.versionHistoryClient,
      this.publishingClients,
      this.objectLockClient,
      this.s3VersioningClient,
      this.encryptingClient,
      this.tieringClient,
      this.subscribingClient,
    ])
      if (other !== undefined) tasks.push(other.run(() => this.#isDone));
    if (plan.remotes > 0) {
      const owner = new SimulatedClient(this.#world, new SeededRandom(plan.seed, "rule"), this.#credentials);
      tasks.push(runRemoteOperator(this.#world, () => this.#isDone));
      tasks.push(runRemoteRule(this.#world, owner, () => this.#isDone));
    }
    await Promise.all([...clients, ...tasks, makeNodeLag(this.#world)]);
  }

  get clientId(): Credentials["clientId"] {
    return this.#credentials.clientId;
  }

  end(): void {
    this.#isDone = true;
  }

  /** Performs and records one operation. Returns its result, if known. */
  async perform(
    process: string,
    node: NodeId,
    name: string,
    operation: FileOperation,
    random: SeededRandom,
  ): Promise<FileResult | undefined> {
    const { timeline, trace, coverage } = this.#world;
    const calledAt = timeline.nowMs;
    const key = this.#drawIdempotencyKey(name, operation, random);
    const context: Pick<CallContext, "key" | "calledAt" | "shown"> = { key, calledAt };
    trace.record("call", process, node, name, operation.type, "value" in operation ? operation.value : "");
    // Every retry must send the same request.
    const attemptRandom = () => (key === undefined ? random : new SeededRandom(this.#world.plan.seed, key));
    const send = (coordinator: NodeId) =>
      callNode(this.#world, coordinator, (service, clock) =>
        this.#execute(
          Object.assign(context, { node: coordinator, service, clock, random: attemptRandom() }),
          name,
          operation,
        ),
      );
    let observation = this.#interpret(await send(node), operation, node);
    for (let retry = 0; retry < 4 && observation.type === "unknown" && key !== undefined; retry++) {
      await timeline.sleep(random.skewed(1000));
      const other = random.pick(this.#world.nodes).id;
      const response = await send(other);
      // Even if a retry is refused, an earlier attempt may still be in flight.
      observation = response.type === "done" ? this.#interpret(response, operation, other) : unknown;
    }
    trace.record(
      "answer",
      process,
      observation.type === "result" ? JSON.stringify(observation.result) : observation.type,
    );
    const invocation = { process, name, operation, calledAt };
    switch (observation.type) {
      case "without-effect":
        return undefined;
      case "unknown":
        coverage.count("outcomes unknown");
        this.history.push({ ...invocation, outcome: undefined });
        return undefined;
      case "result":
        this.history.push({ ...invocation, outcome: { returnedAt: timeline.nowMs, result: observation.result } });
        this.#recordVersion(process, name, calledAt, context.shown);
        return observation.result;
    }
  }

  /** Checks the recorded history against the guarantees that clients rely on. */
  verify(): void {
    this.publishingClients?.verify();
    this.subscribingClient?.verify();
    const stale = findStaleRead(this.#versionReads);
    assertCheck("MonotonicReads", stale === undefined, () => stale ?? "");
    const createViolation = findCreateOnlyViolation(this.history);
    assertCheck("SoleWinner", createViolation === undefined, () => createViolation ?? "");
    const verdict = checkHistory(this.history);
    assertCheck("Linearizable", verdict.type !== "violation", () => JSON.stringify(verdict));
    assertCheck("Linearizable", verdict.type === "linearizable", () => `undecided after ${verdict.steps} steps`);
  }

  #recordVersion(process: string, name: string, calledAt: number, version: number | undefined): void {
    if (version === undefined) return;
    this.#versionReads.push({ process, name, calledAt, returnedAt: this.#world.timeline.nowMs, version });
  }

  async #runClient(process: string): Promise<void> {
    const { plan, timeline, nodes } = this.#world;
    const random = new SeededRandom(plan.seed, `client ${process}`);
    /** The value that this client last read or wrote under each name, for compare-and-set. */
    const seen = new Map<string, string>();
    const isSticky = random.happens(0.5);
    let node = random.pick(nodes).id;
    let race = 0;
    while (!this.#isDone) {
      await timeline.sleep(Math.min(random.skewed(plan.thinkMs), maxThinkMs));
      if (timeline.nowMs >= (race + 1) * raceIntervalMs) {
        race = Math.floor(timeline.nowMs / raceIntervalMs);
        await this.#raceToCreate(process, race, random);
        continue;
      }
      const name = random.pick(this.#names);
      // A sticky client keeps its coordinator, even if that is a partitioned leader.
      if (!isSticky || random.happens(0.02)) node = random.pick(nodes).id;
      if (random.happens(0.2)) {
        await this.#editOrList(process, node, name, random);
        continue;
      }
      const operation = this.#chooseOperation(process, seen.get(name), random);
      const result = await this.perform(process, node, name, operation, random);
      if (result?.type === "found") seen.set(name, result.value);
      else if (result?.type === "deposited" && "value" in operation) seen.set(name, operation.value);
    }
  }

  /** Works on one file: changes its replica count, deposits the same content again, and rarely reads it. */
  async #runStableFileClient(name: string): Promise<void> {
    const { plan, timeline, nodes } = this.#world;
    const random = new SeededRandom(plan.seed, `keeper ${name}`);
    const deposit = { type: "deposit", value: `${name}-of-${plan.seed}` } as const;
    while (!this.#isDone) {
      const node = random.pick(nodes).id;
      const roll = random.next();
      if (roll < 0.5) await this.#editOrList(name, node, name, random);
      else await this.perform(name, node, name, roll < 0.95 ? deposit : { type: "retrieve" }, random);
      await timeline.sleep(random.between(200, 4000));
    }
  }

  /** Sends resumable uploads. The files are read back after the faults have healed. */
  async #runUploader(): Promise<void> {
    const onUpload = (upload: Invocation) => {
      this.#uploaded.push(upload.name);
      this.#values.set(hash("sha256", bytesOf(upload.name)), upload.name);
      this.history.push(upload);
    };
    await uploadInParts(this.#world, this.#credentials, () => this.#isDone, onUpload);
  }

  /** Several clients try to create the same name at about the same time, through random coordinators. */
  async #raceToCreate(process: string, number: number, random: SeededRandom): Promise<void> {
    this.#races = Math.max(this.#races, number);
    const coordinator = random.pick(this.#world.nodes).id;
    const value = `${process}-contest`;
    const result = await this.perform(process, coordinator, contested(number), { type: "create", value }, random);
    if (result?.type === "deposited") this.#world.coverage.count("create races won");
    if (result?.type === "precondition-failed") this.#world.coverage.count("create races lost");
  }

  /** Nearly every value is unique, so that each read identifies the deposit that it saw. */
  #chooseOperation(process: string, expected: string | undefined, random: SeededRandom): FileOperation {
    const roll = random.next();
    this.#sent += 1;
    const value = random.happens(0.03) ? "" : `${process}-${this.#sent}`;
    if (roll < 0.4) return { type: "retrieve" };
    if (roll < 0.6) return { type: "deposit", value };
    if (roll < 0.7) return { type: "create", value };
    if (roll < 0.8) return { type: "delete" };
    return expected === undefined ? { type: "deposit", value } : { type: "compare-and-set", expected, value };
  }

  /** Sends requests that the file model does not cover. Only their error codes and returned versions are checked. */
  async #editOrList(process: string, node: NodeId, name: string, random: SeededRandom): Promise<void> {
    const { clientId, secret } = this.#credentials;
    const replicas = this.#drawReplicas(random);
    const isEdit = random.happens(0.8);
    const calledAt = this.#world.timeline.nowMs;
    const response = await callNode(this.#world, node, async (service) => {
      if (!isEdit) {
        const grant = await service.authenticate({ clientId, secret });
        return (await service.list({ grant, prefix: "", delimiter: undefined, after: undefined, limit: 100 })).records;
      }
      const record = await service.edit({
        name: parseFileName(name),
        metadata: { replicas },
        preconditions: noPreconditions,
        ...(await this.#requestContext({ service, key: undefined }, name, "edit")),
      });
      return [record];
    });
    for (const shown of response.type === "done" ? response.value : [])
      this.#recordVersion(process, shown.name, calledAt, shown.version);
    const expected = ["no-quorum", "file-not-found", "not-enough-nodes", "not-enough-space", "too-many-requests"];
    if (response.type === "failed" && !expected.includes(response.error.code))
      this.#failContract(node, "edit or list", response.error);
  }

  /**
   * Half of the writes get an idempotency key and are retried if their outcome is unknown. Writes to stable files get
   * none.
   */
  #drawIdempotencyKey(name: string, operation: FileOperation, random: SeededRandom): string | undefined {
    if (this.#stableNames.includes(name)) return undefined;
    const { commandWindowEntries } = this.#world.plan.tuning;
    if (operation.type === "retrieve" || random.happens(0.5) || commandWindowEntries < longWindowEntries)
      return undefined;
    this.#keys += 1;
    return `request-${this.#keys}`;
  }

  /**
   * Authenticates as the API does for a write: optimistically against the local catalog, and finally through the log.
   */
  async #requestContext(
    { service, key }: Pick<CallContext, "service" | "key">,
    name: string,
    operation: RequestIdentity["operation"],
  ) {
    const { grant, confirm } = await service.authenticateOptimistically(this.#credentials);
    const idempotency =
      key === undefined ? undefined : new RequestIdempotency({ grant, name: parseFileName(name), operation, key });
    return { confirm, grant, idempotency };
  }

  #drawReplicas(random: SeededRandom): number {
    const { nodes, minReplicas } = this.#world.plan;
    return minReplicas + random.int(nodes - minReplicas + 1);
  }

  async #execute(at: CallContext, name: string, operation: FileOperation): Promise<FileResult> {
    const fileName = parseFileName(name);
    const { service } = at;
    switch (operation.type) {
      case "deposit":
        return this.#deposit(at, name, operation.value, noPreconditions);
      case "create":
        return this.#deposit(at, name, operation.value, { ...noPreconditions, ifNoneMatch: { type: "any" } });
      case "compare-and-set": {
        const tag = `"${hash("sha256", bytesOf(operation.expected))}"`;
        const ifMatch = { type: "tags", tags: [tag] } as const;
        return this.#deposit(at, name, operation.value, { ...noPreconditions, ifMatch });
      }
      case "delete":
        await service.remove(fileName, { ...noPreconditions, ...(await this.#requestContext(at, name, "remove")) });
        return { type: "deleted" };
      case "retrieve":
        return { type: "found", value: await this.#retrieve(at, name) };
    }
  }

  async #deposit(context: CallContext, name: string, value: string, preconditions: Preconditions): Promise<FileResult> {
    const { service, clock, random, calledAt } = context;
    const { coverage } = this.#world;
    const bytes = bytesOf(value);
    const sha256 = hash("sha256", bytes);
    this.#values.set(sha256, value);
    const request: DepositRequest = {
      ...(await this.#requestContext(context, name, "deposit")),
      name: parseFileName(name),
      body: chunkedBody(bytes, clock, random),
      declaredBytes: random.happens(0.7) ? bytes.length : undefined,
      declaredSha256: random.happens(0.5) ? (sha256 as DepositRequest["declaredSha256"]) : undefined,
      metadata: { replicas: random.happens(0.7) ? this.#drawReplicas(random) : undefined },
      preconditions,
      expectsContinue: random.happens(0.2),
      sendContinue: () => undefined,
    };
    const { outcome, record } = await service.deposit(request);
    context.shown = record.version;
    coverage.count("deposits acknowledged");
    if (bytes.length > 65_536) coverage.count("bytes streamed");
    if (record.blob.sha256 !== sha256)
      throw new Violation("Oracle", `a deposit of ${sha256} returned ${record.blob.sha256}`);
    this.#world.checks.onAcknowledged(record, calledAt);
    // If the content was lost with its disks, depositing it again stores it again and reports `replaced`.
    const isSame = outcome === "replicas-changed" || (outcome === "replaced" && this.#stableNames.includes(name));
    return { type: "deposited", how: isSame ? "unchanged" : outcome };
  }

  /** Identifies the file's value by its hash, and compares every received byte with that value. */
  async #retrieve(context: CallContext, name: string): Promise<string> {
    const { node, service, random } = context;
    const { record, read } = await service.retrieve(await service.authenticate(this.#credentials), parseFileName(name));
    context.shown = record.version;
    const value = this.#values.get(record.blob.sha256);
    if (value === undefined) throw new Violation("Oracle", `${name} has bytes that were not deposited`);
    const content = bytesOf(value);
    const start = random.happens(0.3) ? random.int(content.length + 1) : 0;
    const end = random.happens(0.3) ? start + random.int(content.length - start + 1) : content.length;
    let at = start;
    try {
      for await (const chunk of read({ start, end }, new AbortController().signal)) {
        if (!content.subarray(at, at + chunk.length).equals(chunk))
          throw new Violation("Oracle", `wrong bytes in ${name} at offset ${at}`);
        at += chunk.length;
      }
    } catch (error) {
      if (hasCode(error, "file-lost")) this.#world.checks.onReportedLost(record, node);
      throw error;
    }
    if (at !== end) throw new Violation("Oracle", `${name}: ${at - start} bytes of [${start}, ${end})`);
    return value;
  }

  #interpret(response: CallResult<FileResult>, operation: FileOperation, node: NodeId): Observation {
    switch (response.type) {
      case "done":
        return { type: "result", result: response.value };
      case "lost":
        return unknown;
      case "not-sent":
        return { type: "without-effect" };
      case "failed":
        return this.#interpretError(response.error, operation, node);
    }
  }

  #interpretError(error: DepositoError, operation: FileOperation, node: NodeId): Observation {
    const { coverage } = this.#world;
    switch (error.code) {
      case "no-quorum":
        coverage.count("no-quorum (503)");
        return isRefusedUntilUpgraded(error) ? { type: "without-effect" } : unknown;
      case "file-lost":
      case "not-enough-nodes":
        coverage.count("not-enough-nodes (503)");
        return operation.type === "delete"
          ? this.#failContract(node, operation.type, error)
          : { type: "without-effect" };
      case "not-enough-space":
        coverage.count("not-enough-space (507)");
        return { type: "without-effect" };
      case "too-many-requests":
        return { type: "without-effect" };
      case "precondition-failed":
        coverage.count("preconditions failed");
        return { type: "result", result: { type: "precondition-failed" } };
      case "file-not-found":
        return { type: "result", result: { type: "missing" } };
      default:
        return this.#failContract(node, operation.type, error);
    }
  }

  #failContract(node: NodeId, what: string, error: DepositoError): Observation {
    this.#world.fail(
      new Violation("Contract", `${what} through ${node} failed with ${error.code}: ${error.message}`, {
        cause: error,
      }),
    );
    return unknown;
  }
}

function contested(number: number): string {
  return `contest-${number}`;
}

/** Yields a request body in chunks, sometimes slowly. */
async function* chunkedBody(bytes: Buffer, clock: Clock, random: SeededRandom): AsyncGenerator<Uint8Array> {
  const isSlow = random.happens(0.1);
  const chunkBytes = random.pick([1 << 12, 1 << 16, 1 << 20]);
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    if (isSlow) await new Promise<void>((resolve) => clock.after(random.skewed(10), resolve));
    yield bytes.subarray(at, at + chunkBytes);
  }
}
