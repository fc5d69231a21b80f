import { dirname } from "node:path";
import {
  type ConnectionOptions,
  DepositoClient,
  DepositoProblem,
  NodesUnreachable,
  OperatorClient,
  type Retry,
  type Together,
} from "../client/index.ts";
import { CommandError } from "./errors/command-error.ts";
import { type ExitReason, exitCodes } from "./errors/exit-codes.ts";
import { type Failure, toFailure } from "./errors/failure.ts";
import { Output } from "./output/output.ts";
import { onExitSignal } from "./process/exit-signals.ts";
import { forceExit } from "./process/force-exit.ts";
import { trustCaCertificates } from "./profile/certificate-authority.ts";
import { addJoinedNodes, pruneRemovedNodes } from "./profile/node-discovery.ts";
import { type Profile, Profiles } from "./profile/profiles.ts";
import { type ProfileSelection, resolveProfile } from "./profile/resolve-profile.ts";
import { UnreachableNodes } from "./profile/unreachable-nodes.ts";
import { textsFor } from "./texts/texts.ts";
import { RateLimit } from "./transfer/rate-limit.ts";
import { PausedUploads } from "./upload/paused-uploads.ts";

/** What every command that speaks to a cluster takes. */
export interface CommonOptions extends ProfileSelection {
  /** Seconds. */
  readonly patience?: number;
  readonly json?: boolean;
  readonly quiet?: boolean;
  /** Bytes a second. */
  readonly limitRate?: number;
}

/** One run of a command: its cluster, credentials, output and exit code. */
export class Session {
  readonly output: Output;
  readonly profiles: Profiles;
  /** Aborts on Ctrl-C. */
  readonly signal: AbortSignal;
  /** For all that is sent and retrieved. */
  readonly rate: RateLimit;
  readonly #options: CommonOptions;
  readonly #environment: NodeJS.ProcessEnv;
  readonly #unreachableNodes: UnreachableNodes;
  /** Endpoints that were reported as not answering. */
  readonly #reportedEndpoints = new Set<string>();
  #hasUnreachableNode = false;
  #profile: Profile | undefined;
  #client: DepositoClient | undefined;
  #batch: Together | undefined;
  #operator: OperatorClient | undefined;
  #pausedUploads: PausedUploads | undefined;
  #exitReason: ExitReason = "done";
  #attempts = 0;
  #succeeded = 0;
  #failed = 0;
  /** The first ones. */
  readonly #failures: Failure[] = [];
  /** How many things were attempted before the first one. */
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

  /** The nodes that this command speaks to. */
  get endpoints(): readonly string[] {
    return this.#resolveProfile().endpoints;
  }

  /** What this client was interrupted in the middle of depositing, on this machine. */
  get pausedUploads(): PausedUploads {
    this.#pausedUploads ??= new PausedUploads(dirname(this.profiles.file), this.#resolveProfile().clientId ?? "");
    return this.#pausedUploads;
  }

  /** @throws {CommandError} `usage` where no cluster or no client is known */
  client(): DepositoClient {
    const { clientId, secret } = this.#resolveProfile();
    if (clientId === undefined || secret === undefined) throw this.notLoggedIn();
    // One for the whole command: it remembers which node answers.
    this.#client ??= new DepositoClient({ ...this.#connection(), clientId, secret });
    return this.#client;
  }

  /** The same client, for what is asked of it for many files at a time. @throws likewise */
  batch(): Together {
    this.#batch ??= this.client().together({ signal: this.signal });
    return this.#batch;
  }

  /** @throws {CommandError} `refused` where no admin token is known */
  operator(): OperatorClient {
    const { adminToken } = this.#resolveProfile();
    const { needsOperator, needsOperatorHint } = this.output.texts;
    if (adminToken === undefined) throw new CommandError("refused", needsOperator, needsOperatorHint);
    this.#operator ??= new OperatorClient({ ...this.#connection(), adminToken });
    return this.#operator;
  }

  /** For reading the state of the cluster: an operator sees more of it than a client. */
  clusterView(): Pick<OperatorClient, "cluster" | "events" | "whatIf"> {
    return this.#resolveProfile().adminToken === undefined ? this.client() : this.operator();
  }

  /** @throws {CommandError} `failed` for a link that leads past the TLS proxy through which the nodes are reached */
  refusePlaintextLink(url: string): void {
    const { plaintextLink, plaintextLinkHint } = this.output.texts;
    const isSecure = this.endpoints.every((endpoint) => endpoint.startsWith("https:"));
    if (isSecure && !url.startsWith("https:"))
      throw new CommandError("failed", plaintextLink(new URL(url).origin), plaintextLinkHint);
  }

  /** Does one of several things. A failure is reported, and is thrown only if the others would fail for the same reason. */
  async attempt(subject: string, action: () => Promise<void>): Promise<void> {
    this.#attempts += 1;
    const succeededBefore = this.#succeeded;
    try {
      await action();
      this.#succeeded += 1;
    } catch (error) {
      const { exitReason, slug } = toFailure(error, this.output.texts);
      // Nothing got through while this was retried: each of the others would wait out the timeout too.
      const isStuck = slug === "no-quorum" && this.#succeeded === succeededBefore;
      if (exitReason === "interrupted" || exitReason === "refused" || error instanceof NodesUnreachable || isStuck)
        throw error;
      this.fail(error, subject);
    }
  }

  /** Reports a failure; the command ends with the code of the first one. */
  fail(error: unknown, subject?: string): void {
    const { texts } = this.output;
    const failure = toFailure(error, texts, subject);
    this.setExitReason(failure.exitReason);
    if (failure.exitReason === "interrupted") return this.output.note(texts.interrupted);
    if (this.#failed === 0) this.#attemptsAtFirstFailure = this.#attempts;
    this.#failed += 1;
    if (this.#failures.length < maxRepeatedFailures) this.#failures.push(failure);
    this.output.failure(failure.slug === "unauthenticated" ? { ...failure, hint: this.#hintForRefusal() } : failure);
  }

  /** At the end, where so much came after them that they are out of sight. */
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

  /** What helps where the credentials were refused, by where they are from. */
  #hintForRefusal(): string | undefined {
    const { texts } = this.output;
    const isSet = (name: string) => Boolean(this.#environment[name]?.trim());
    const isFromEnvironment = this.#options.profile === undefined;
    // Where both are used, the operator's requests come last.
    if (this.#operator !== undefined)
      return isFromEnvironment && isSet("DEPOSITO_ADMIN_TOKEN")
        ? texts.wrongVariableHint("DEPOSITO_ADMIN_TOKEN")
        : texts.renewTokenHint;
    if (isFromEnvironment && isSet("DEPOSITO_CLIENT_SECRET")) return texts.wrongVariableHint("DEPOSITO_CLIENT_SECRET");
    // Another login would make another client, without the files of this one.
    return this.#profile?.rotationKey === undefined ? texts.hints["unauthenticated"] : texts.rotateAgainHint;
  }

  /** Reports a failure that does not end the command. @throws the error itself after Ctrl-C */
  warn(error: unknown): void {
    const failure = toFailure(error, this.output.texts);
    if (failure.exitReason === "interrupted") throw error;
    this.output.failure(failure);
  }

  /** Sets how the command ends, unless something failed already. */
  setExitReason(exitReason: ExitReason): void {
    if (this.#exitReason === "done") this.#exitReason = exitReason;
  }

  get exitCode(): number {
    return exitCodes[this.#exitReason].code;
  }

  #resolveProfile(): Profile {
    if (this.#profile === undefined) {
      this.#profile = resolveProfile(this.#options, this.#environment, this.profiles, this.output.texts);
      trustCaCertificates(this.#profile.ca);
    }
    return this.#profile;
  }

  #connection(): ConnectionOptions {
    const { endpoints } = this.#resolveProfile();
    if (endpoints.length === 0) throw this.notLoggedIn();
    const { patience } = this.#options;
    const limitMs = patience === undefined ? undefined : 1000 * patience;
    return {
      endpoints: this.#unreachableNodes.reachableFirst(endpoints),
      retry: { limitMs, onRetry: (retry) => this.#reportRetry(retry) },
    };
  }

  /** The error where no cluster or no client is known. */
  notLoggedIn(): CommandError {
    const { notLoggedIn, notLoggedInHint, noCurrentProfile, noCurrentProfileHint } = this.output.texts;
    const { current, names } = this.profiles;
    if (current === undefined && names.length > 0)
      return new CommandError("usage", noCurrentProfile, noCurrentProfileHint(names));
    return new CommandError("usage", notLoggedIn, notLoggedInHint);
  }

  /** Updates the profile's nodes: new ones take over when the old ones are gone, and a removed one would be waited for again and again. */
  async refreshNodes(): Promise<void> {
    const client = this.#client ?? this.#operator;
    const hasExplicitEndpoints =
      this.#options.endpoint !== undefined || Boolean(this.#environment["DEPOSITO_ENDPOINTS"]?.trim());
    const shouldSkip = this.#exitReason === "unavailable" || this.#exitReason === "refused" || this.signal.aborted;
    if (client === undefined || hasExplicitEndpoints || shouldSkip) return;
    try {
      const { profile = this.profiles.current } = this.#options;
      // During a long command, a profile of another cluster may have become the one in use.
      if (profile === undefined || this.profiles.find(profile)?.endpoints.join() !== this.endpoints.join()) return;
      if (this.#hasUnreachableNode && this.#client !== undefined)
        await pruneRemovedNodes(this.profiles, profile, this.#client, this.signal);
      await addJoinedNodes(this.profiles, profile, { client, unreachableNodes: this.#unreachableNodes }, this.signal);
    } catch {
      // The command itself is done, and the next one tries again.
    }
  }

  /** Reports each node once, however often it is asked again. */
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

/** So many lines are about a screen. */
const screenLines = 20;
const maxRepeatedFailures = 100;

/** A terminal and npx may both deliver one Ctrl-C; only a later one is a second. */
const secondSignalMs = 500;

/** Runs a command to its end, whatever happens in it, and leaves its exit code to the process. */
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
      forceExit(exitCodes.interrupted.code); // who asks again does not want to wait
    }
  };
  const stopListening = isInterruptible ? onExitSignal(interrupt) : () => undefined;
  const session = new Session(options, process.env, interruption.signal);
  try {
    await action(session);
  } catch (error) {
    session.output.closeProgress();
    session.fail(error);
  }
  session.output.closeProgress();
  session.repeatFailures();
  await session.refreshNodes();
  process.exitCode = session.exitCode;
  stopListening();
}
