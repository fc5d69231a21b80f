/**
 * The context in which every client command runs. A `Session` resolves the profile, creates the API clients, reports
 * failures and tracks the exit code; `inSession` runs a command in one and handles Ctrl-C.
 */

import { dirname } from "node:path";
import { isOnThisMachine } from "../client/base/this-machine.ts";
import {
  type BatchingClient,
  type ConnectionOptions,
  type Consequence,
  DepositoClient,
  DepositoProblem,
  NodesUnreachable,
  OperatorClient,
  type Retry,
} from "../client/index.ts";
import { sendByNode } from "../client/transport/node-http.ts";
import type { PartialMark } from "../client/wire.ts";
import { type ExitReason, exitCodes } from "../node/process/exit-codes.ts";
import { onExitSignal } from "../node/process/exit-signals.ts";
import { forceExit } from "../node/process/force-exit.ts";
import type { LocalServer } from "../node/server/server.ts";
import { CommandError } from "./errors/command-error.ts";
import { type Failure, isAboutOption, toFailure } from "./errors/failure.ts";
import type { LocalServers } from "./local/local-server.ts";
import { requireConsent } from "./output/confirm.ts";
import { Output } from "./output/output.ts";
import { trustCaCertificates } from "./profile/certificate-authority.ts";
import { addJoinedNodes, pruneRemovedNodes } from "./profile/node-discovery.ts";
import { type Login, type Profile, Profiles } from "./profile/profiles.ts";
import { findClusterVariable, type ProfileSelection, resolveProfile } from "./profile/resolve-profile.ts";
import { UnreachableNodes } from "./profile/unreachable-nodes.ts";
import { textsFor } from "./texts/texts.ts";
import { RateLimit } from "./transfer/rate-limit.ts";
import { PausedUploads } from "./upload/paused-uploads.ts";

/** The options shared by all commands that connect to a cluster. */
export interface CommonOptions extends ProfileSelection {
  /** In seconds. */
  readonly retryTimeout?: number;
  readonly json?: boolean;
  readonly quiet?: boolean;
  readonly force?: boolean;
  /** In bytes per second. */
  readonly limitRate?: number;
}

/** One run of a command: its cluster, credentials, output and exit code. */
export class Session {
  readonly output: Output;
  readonly profiles: Profiles;
  /** Aborts on Ctrl-C. */
  readonly signal: AbortSignal;
  /** The bandwidth limit shared by all uploads and downloads. */
  readonly rate: RateLimit;
  readonly #options: CommonOptions;
  readonly #environment: NodeJS.ProcessEnv;
  readonly #unreachableNodes: UnreachableNodes;
  /** Endpoints for which a retry has already been reported. */
  readonly #reportedEndpoints = new Set<string>();
  /** Prefixes for which a partial listing has already been reported. */
  readonly #partialPrefixes = new Set<string>();
  /** The end of the queue of consent questions. Once one is declined, every later question of the command fails too. */
  #lastQuestion: Promise<void> = Promise.resolve();
  /** The error of a question that got no consent. It ends the whole command, or each further item would ask again. */
  #missingConsent: unknown;
  #hasUnreachableNode = false;
  #profile: Profile | undefined;
  /** Set if the command may use a server on this machine. */
  #localServers: LocalServers | undefined;
  #fetch: ConnectionOptions["fetch"];
  #client: DepositoClient | undefined;
  #batch: BatchingClient | undefined;
  #operator: OperatorClient | undefined;
  #pausedUploads: PausedUploads | undefined;
  #exitReason: ExitReason = "done";
  #hints: Readonly<Record<string, string>> = {};
  #attempts = 0;
  #succeeded = 0;
  #failed = 0;
  /** The first `maxRepeatedFailures` failures, for the final summary. */
  readonly #failures: Failure[] = [];
  /** The value of `#attempts` when the first failure occurred. */
  #attemptsAtFirstFailure = 0;

  constructor(options: CommonOptions, environment: NodeJS.ProcessEnv, signal: AbortSignal) {
    this.#options = options;
    this.#environment = environment;
    this.signal = signal;
    this.rate = new RateLimit(options.limitRate);
    this.profiles = new Profiles(environment);
    this.#unreachableNodes = new UnreachableNodes(dirname(this.profiles.file));
    this.output = new Output({
      texts: textsFor(environment),
      isJson: options.json === true,
      isQuiet: options.quiet === true,
    });
  }

  get isForced(): boolean {
    return this.#options.force === true;
  }

  /** The URLs of the nodes that this command uses. */
  get endpoints(): readonly string[] {
    return this.#resolveProfile().endpoints;
  }

  /** The URLs that options, environment or a profile give. Unlike `endpoints`, never those of a local server. */
  get selectedEndpoints(): readonly string[] {
    return this.#selectedProfile().endpoints;
  }

  /**
   * Whether the current profile is ignored, because `DEPOSITO_SERVER_DIR` names a server on this machine and the
   * profile points to another one.
   */
  get skipsCurrentProfile(): boolean {
    if (this.#localServers === undefined) return false;
    const { current } = this.profiles;
    return current !== undefined && !this.#localServers.isAt(this.profiles.get(current, this.output.texts).endpoints);
  }

  #selectedProfile(): Profile {
    const skipsCurrent = this.skipsCurrentProfile;
    return resolveProfile(this.#options, this.#environment, this.profiles, this.output.texts, { skipsCurrent });
  }

  /**
   * Prints which server on this machine the command uses. It stays silent if `DEPOSITO_SERVER_DIR` names that server,
   * unless the current profile might make the user expect another one.
   */
  noteLocalServer({ layout, apiUrl }: LocalServer): void {
    if (!this.#environment["DEPOSITO_SERVER_DIR"] || this.skipsCurrentProfile)
      this.output.note(this.output.texts.local.using(layout.root, apiUrl));
  }

  /** Looks for the servers that run on this machine. */
  async findLocalServers(): Promise<LocalServers> {
    const { LocalServers } = await import("./local/local-server.ts");
    return new LocalServers(this.#environment, this.output.texts);
  }

  /**
   * Lets a command that names no endpoint and no profile use a server on this machine: the one that
   * `DEPOSITO_SERVER_DIR` names, or any running one if the user has no profiles yet.
   */
  async fallBackToLocalServer(): Promise<void> {
    if (this.#hasExplicitEndpoints || (this.#options.profile ?? this.profiles.environmentProfile) !== undefined) return;
    if (this.#environment["DEPOSITO_SERVER_DIR"] || this.profiles.isEmpty)
      this.#localServers = await this.findLocalServers();
  }

  get #hasExplicitEndpoints(): boolean {
    return this.#options.endpoint !== undefined || Boolean(this.#environment["DEPOSITO_ENDPOINTS"]?.trim());
  }

  /** This client's interrupted uploads that can be resumed from this machine. */
  get pausedUploads(): PausedUploads {
    this.#pausedUploads ??= new PausedUploads(dirname(this.profiles.file), this.#resolveProfile().clientId ?? "");
    return this.#pausedUploads;
  }

  /** @throws {CommandError} `usage` if no client is configured */
  login(): Login {
    const { endpoints, clientId, secret } = this.#resolveProfile();
    if (clientId === undefined || secret === undefined) throw this.notLoggedIn();
    return { endpoints, clientId, secret };
  }

  /** @throws {CommandError} `usage` if no cluster or no client is configured */
  client(): DepositoClient {
    const { clientId, secret } = this.login();
    // One instance serves the whole command, because it remembers which node responds.
    this.#client ??= new DepositoClient({ ...this.#connection(), clientId, secret });
    return this.#client;
  }

  /** The client, with concurrent operations sent in batches. @throws {CommandError} as `client()` does */
  batch(): BatchingClient {
    this.#batch ??= this.client().batch({ signal: this.signal });
    return this.#batch;
  }

  /**
   * Uses the admin token, or else the client's credentials. The cluster accepts those only from an operator, such as
   * the root user.
   * @throws {CommandError} `refused` if neither is configured
   */
  operator(): OperatorClient {
    const { adminToken, clientId, secret } = this.#resolveProfile();
    const { needsOperator, needsOperatorHint } = this.output.texts;
    const key = clientId === undefined || secret === undefined ? undefined : { clientId, secret };
    const credentials = adminToken === undefined ? key : { adminToken };
    if (credentials === undefined) throw new CommandError("refused", needsOperator, needsOperatorHint);
    this.#operator ??= new OperatorClient({ ...this.#connection(), ...credentials });
    return this.#operator;
  }

  /** The client for reading cluster state: the operator's if there is an admin token, because operators see more. */
  clusterView(): Pick<OperatorClient, "cluster" | "events" | "whatIf" | "recentFailures" | "liveRequests"> {
    return this.#resolveProfile().adminToken === undefined ? this.client() : this.operator();
  }

  /** @throws {CommandError} `failed` for a link that bypasses the TLS proxy in front of the nodes */
  refusePlaintextLink(url: string): void {
    const { plaintextLink, plaintextLinkHint } = this.output.texts;
    const isSecure = this.endpoints.every((endpoint) => endpoint.startsWith("https:"));
    if (isSecure && !url.startsWith("https:"))
      throw new CommandError("failed", plaintextLink(new URL(url).origin), plaintextLinkHint);
  }

  /**
   * Runs one item of a multi-item command. A failure is reported and the command continues, unless the remaining items
   * would fail for the same reason; then the error is rethrown.
   */
  async attempt(subject: string, action: () => Promise<void>): Promise<void> {
    this.#attempts += 1;
    const succeededBefore = this.#succeeded;
    try {
      await action();
      this.#succeeded += 1;
    } catch (error) {
      const { exitReason, slug } = toFailure(error, this.output.texts);
      // No other item succeeded while this one was retried, so each remaining item would wait out the timeout too.
      const isStuck = slug === "no-quorum" && this.#succeeded === succeededBefore;
      const isForAll =
        isAboutOption(error) || error instanceof NodesUnreachable || isStuck || error === this.#missingConsent;
      if (exitReason === "interrupted" || exitReason === "refused" || isForAll) throw error;
      this.fail(error, subject);
    }
  }

  /** Replaces the hints for these slugs, because the command knows a better next step. */
  useHints(hints: Readonly<Record<string, string>>): void {
    this.#hints = hints;
  }

  /** Reports a failure. The first failure determines the exit code. */
  fail(error: unknown, subject?: string): void {
    const { texts } = this.output;
    const failure = toFailure(error, texts, subject);
    this.setExitReason(failure.exitReason);
    if (failure.exitReason === "interrupted") return this.output.note(texts.interrupted);
    if (this.#failed === 0) this.#attemptsAtFirstFailure = this.#attempts;
    this.#failed += 1;
    if (this.#failures.length < maxRepeatedFailures) this.#failures.push(failure);
    const { slug = "" } = failure;
    const hint = slug === "unauthenticated" ? this.#hintForRefusal() : (this.#hints[slug] ?? failure.hint);
    this.output.failure({ ...failure, hint });
  }

  /**
   * Reports, once for each prefix, that the key may not list every name under it. The command continues with the other
   * names. The report counts as a failure, except in these cases, in which it is a warning:
   *
   * - The key's folders never change (`fixedFolders`), so no name is hidden that the key could list before.
   * - Only names outside the caller's folders are hidden (`hasWholeFolders`). This is still a failure if the command
   *   `deletes`, because it may leave files behind.
   * - The prefix is not a folder. A key for `photos/` cannot list all of `photos`, which includes `photos-old/`.
   * - The caller turns `mayFail` off.
   */
  reportPartial(prefix: string, mark: PartialMark, { mayFail = true, deletes = false } = {}): void {
    const isHarmless = mark.fixedFolders !== undefined || (mark.hasWholeFolders === true && !deletes);
    const fails = mayFail && !isHarmless && (prefix === "" || prefix.endsWith("/"));
    if (this.#partialPrefixes.has(prefix)) return;
    this.#partialPrefixes.add(prefix);
    const { partialListing, partialListingHint } = this.output.texts;
    const message = partialListing(prefix || "/");
    if (fails) this.fail(new CommandError("conflict", message, partialListingHint));
    else this.output.warning({ warning: "partialListing", prefix }, message);
  }

  /** After a failure to reach a node, names the servers on this machine that the command did not try. */
  async suggestLocalServers(error: unknown): Promise<void> {
    const tried =
      error instanceof NodesUnreachable
        ? error.attempts.map(({ endpoint }) => endpoint)
        : error instanceof DepositoProblem && error.slug === "unexpected-answer"
          ? [error.endpoint]
          : [];
    if (!tried.some((endpoint) => endpoint !== undefined && isOnThisMachine(endpoint))) return;
    const { labels, local } = this.output.texts;
    for (const url of (await this.findLocalServers()).urls)
      if (!tried.includes(url)) this.output.note(`${labels.hint} ${local.runsAt(url)}`);
  }

  /** Prints the failures again at the end, if later output has scrolled them off the screen. */
  repeatFailures(): void {
    const [first] = this.#failures;
    const { isJson, texts } = this.output;
    if (first === undefined || isJson || this.#attempts - this.#attemptsAtFirstFailure < screenLines) return;
    const messages = this.#failures.flatMap(({ message }) => message);
    const more = this.#failed > maxRepeatedFailures ? ["…"] : [];
    this.output.failure({
      exitReason: first.exitReason,
      message: [texts.failureSummary(this.#failed), ...messages, ...more],
    });
  }

  /** The hint for rejected credentials, which depends on whether they came from the environment or a profile. */
  #hintForRefusal(): string | undefined {
    const { texts } = this.output;
    const isSet = (name: string) => Boolean(this.#environment[name]?.trim());
    const isFromEnvironment = this.#options.profile === undefined;
    // A command that uses both clients sends the operator's requests last, so the admin token was rejected.
    if (this.#operator !== undefined && this.#profile?.adminToken !== undefined)
      return isFromEnvironment && isSet("DEPOSITO_ADMIN_TOKEN")
        ? texts.wrongVariableHint("DEPOSITO_ADMIN_TOKEN")
        : texts.renewTokenHint;
    if (isFromEnvironment && isSet("DEPOSITO_CLIENT_SECRET")) return texts.wrongVariableHint("DEPOSITO_CLIENT_SECRET");
    // After an unfinished rotation, a new login would register another client, without this client's files.
    return this.#profile?.rotationKey === undefined ? texts.hints["unauthenticated"] : texts.rotateAgainHint;
  }

  /** Reports a failure without affecting the exit code. @throws the error itself after Ctrl-C */
  warn(error: unknown): void {
    const failure = toFailure(error, this.output.texts);
    if (failure.exitReason === "interrupted") throw error;
    this.output.failure(failure);
  }

  /** Sets the exit reason, unless an earlier failure has already set one. */
  setExitReason(exitReason: ExitReason): void {
    if (this.#exitReason === "done") this.#exitReason = exitReason;
  }

  get exitCode(): number {
    return exitCodes[this.#exitReason].code;
  }

  #resolveProfile(): Profile {
    if (this.#profile === undefined) {
      const selected = this.#selectedProfile();
      const local = selected.endpoints.length === 0 ? this.#localServers?.connect(selected) : undefined;
      this.#profile = local?.profile ?? selected;
      this.#fetch = local?.fetch;
      if (local !== undefined) this.noteLocalServer(local.server);
      trustCaCertificates(this.#profile.ca);
    }
    return this.#profile;
  }

  #connection(): ConnectionOptions {
    const { endpoints } = this.#resolveProfile();
    if (endpoints.length === 0) throw this.notLoggedIn();
    const { retryTimeout } = this.#options;
    const timeoutMs = retryTimeout === undefined ? undefined : 1000 * retryTimeout;
    return {
      endpoints: this.#unreachableNodes.reachableFirst(endpoints),
      fetch: this.#fetch,
      transport: sendByNode,
      retry: { timeoutMs, onRetry: (retry) => this.#reportRetry(retry) },
      confirm: (consequences) => this.confirm(consequences),
    };
  }

  /** One line for each consequence, in the user's language. */
  async describe(consequences: readonly Consequence[]): Promise<readonly string[]> {
    const { consequenceText } = await import("../client/display/consequences/texts.ts");
    return consequences.map((each) => consequenceText(each, this.output.texts.locale));
  }

  /**
   * Asks the user to accept a request's consequences, or throws. Questions wait in a queue, because a command may have
   * several requests under way. With `--force` the answer is `all`, which also accepts consequences that come up later.
   */
  confirm(consequences: readonly Consequence[]): Promise<true | "all"> {
    this.#lastQuestion = this.#lastQuestion.then(async () => {
      const lines = await this.describe(consequences);
      await requireConsent(this, lines).catch((error: unknown) => {
        this.#missingConsent = error;
        throw error;
      });
      if (this.isForced) for (const line of lines) this.output.note(line);
    });
    return this.#lastQuestion.then(() => (this.isForced ? "all" : true));
  }

  /** The error to throw if no cluster or no client is configured. */
  notLoggedIn(): CommandError {
    const { notLoggedIn, notLoggedInHint, noCurrentProfile, noCurrentProfileHint, local } = this.output.texts;
    const { current, names } = this.profiles;
    if (current === undefined && names.length > 0)
      return new CommandError("usage", noCurrentProfile, noCurrentProfileHint(names));
    const [url] = this.#localServers?.urls ?? [];
    if (url !== undefined && findClusterVariable(this.#environment) === undefined)
      return new CommandError("usage", local.notLoggedIn(url), local.notLoggedInHint);
    return new CommandError("usage", notLoggedIn, notLoggedInHint);
  }

  /**
   * Updates the profile's node list. Adding new nodes keeps the profile usable after the old ones are gone; dropping
   * removed nodes spares later commands a timeout.
   */
  async refreshNodes(): Promise<void> {
    const client = this.#client ?? this.#operator;
    const shouldSkip = this.#exitReason === "unavailable" || this.#exitReason === "refused" || this.signal.aborted;
    if (client === undefined || this.#hasExplicitEndpoints || shouldSkip) return;
    try {
      const { profile = this.profiles.current } = this.#options;
      // During a long command, the user may have switched to a profile of another cluster.
      if (profile === undefined || this.profiles.find(profile)?.endpoints.join() !== this.endpoints.join()) return;
      if (this.#hasUnreachableNode && this.#client !== undefined)
        await pruneRemovedNodes(this.profiles, profile, this.#client, this.signal);
      await addJoinedNodes(this.profiles, profile, { client, unreachableNodes: this.#unreachableNodes }, this.signal);
    } catch {
      // The command itself has finished, and the next command tries the refresh again.
    }
  }

  /** Reports only the first retry for each node. */
  #reportRetry({ endpoint, error, pauseMs }: Retry): void {
    if (this.#reportedEndpoints.has(endpoint)) return;
    this.#reportedEndpoints.add(endpoint);
    if (!(error instanceof DepositoProblem)) {
      this.#unreachableNodes.add(endpoint);
      this.#hasUnreachableNode = true;
    }
    const { texts } = this.output;
    if (error instanceof DepositoProblem) return this.output.note(texts.retryingAfterRefusal(endpoint, error.detail));
    const reason = texts.reasons[error.message] ?? error.message;
    this.output.note(pauseMs === 0 ? texts.tryingNextNode(endpoint, reason) : texts.retryingSoon(endpoint, reason));
  }
}

/** Roughly the height of a terminal. */
const screenLines = 20;
const maxRepeatedFailures = 100;

/** The terminal and npx may both deliver the same Ctrl-C, so a signal counts as a second one only after this delay. */
const secondSignalMs = 500;

/** Runs a command in a new session, reports any error that it throws, and sets `process.exitCode`. */
export async function inSession(
  options: CommonOptions,
  action: (session: Session) => Promise<void>,
  { isInterruptible = true }: { readonly isInterruptible?: boolean } = {},
): Promise<void> {
  const interruption = new AbortController();
  let interruptedAtMs = 0;
  const interrupt = () => {
    if (!interruption.signal.aborted) {
      interruptedAtMs = performance.now();
      interruption.abort();
    } else if (performance.now() - interruptedAtMs > secondSignalMs) {
      forceExit(exitCodes.interrupted.code); // a second Ctrl-C skips the cleanup
    }
  };
  const stopListening = isInterruptible ? onExitSignal(interrupt) : () => undefined;
  const session = new Session(options, process.env, interruption.signal);
  try {
    await session.fallBackToLocalServer();
    await action(session);
  } catch (error) {
    session.output.closeProgress();
    session.fail(error);
    await session.suggestLocalServers(error);
  }
  session.output.closeProgress();
  session.repeatFailures();
  await session.refreshNodes();
  process.exitCode = session.exitCode;
  stopListening();
}
