/**
 * Reloads the TLS certificate of the client-facing ports when its files change, and warns before it expires. Open
 * connections are not interrupted, and invalid files leave the current certificate in use.
 */

import type { Server } from "node:tls";
import { type Clock, repeatEvery } from "../base/clock.ts";
import { hasCode } from "../base/errors.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import { type Metrics, meterOf } from "../base/telemetry/metrics.ts";
import {
  type Certificate,
  type CertificateFiles,
  type CertificatePair,
  checkPair,
  readCertificate,
  readPair,
} from "./certificate.ts";

/** Polling the contents of the two small files works whether they are renamed, relinked or overwritten. */
const reloadEveryMs = 5000;
const dayMs = 86_400_000;

/**
 * ACME clients renew when a third or half of the lifetime remains, so a remaining quarter means that renewal has
 * failed.
 */
function warnBeforeMs({ lifetimeMs }: Certificate): number {
  return Math.min(14 * dayMs, Math.max(0, lifetimeMs / 4));
}

/** Registers the metrics of the certificate; they have no samples without TLS. */
export function registerCertificateMetrics(metrics: Metrics, watcher: CertificateWatcher | undefined): void {
  const registerGauge = (name: string, help: string, msOf: (certificate: Certificate) => number): void =>
    meterOf(metrics).labeledGauge(name, help, [], () =>
      watcher === undefined ? [] : [[{}, msOf(watcher.current) / 1000]],
    );
  registerGauge(
    "deposito_tls_certificate_ends_seconds",
    "When the TLS certificate of this node expires, in seconds since 1970",
    ({ expiresAt }) => expiresAt.getTime(),
  );
  registerGauge(
    "deposito_tls_certificate_lifetime_seconds",
    "The total validity period of the TLS certificate of this node",
    ({ lifetimeMs }) => lifetimeMs,
  );
}

export interface CertificateWatcherOptions {
  readonly files: CertificateFiles;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class CertificateWatcher {
  readonly #options: CertificateWatcherOptions;
  readonly #servers = new Set<Server>();
  #current: Certificate;
  /** The last invalid pair, remembered so that it is reported only once. */
  #rejectedPair: CertificatePair | undefined;
  #isUnreadable = false;
  #failure: string | undefined;
  #warnedMs = Number.NEGATIVE_INFINITY;
  readonly #stop: () => void;

  /** @throws {DepositoError} `config-invalid` when the files cannot be used. */
  constructor(options: CertificateWatcherOptions) {
    this.#options = options;
    this.#current = readCertificate(options.files);
    this.#warnOfExpiry();
    this.#stop = repeatEvery(options.clock, reloadEveryMs, () => this.reload());
  }

  get current(): Certificate {
    return this.#current;
  }

  /** When the current certificate should have been renewed, on the wall clock. */
  get renewByMs(): number {
    return this.#current.expiresAt.getTime() - warnBeforeMs(this.#current);
  }

  /** Why the files cannot be used now. The node would not start with them. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** Installs the current certificate in `server`, and every renewed one until the server closes. */
  attach<S extends Server>(server: S): S {
    const { cert, key } = this.#current;
    server.setSecureContext({ cert, key });
    this.#servers.add(server);
    server.once("close", () => this.#servers.delete(server));
    return server;
  }

  close(): void {
    this.#stop();
  }

  /** Rereads the files, and installs them if they have changed and are valid. */
  reload(): void {
    const { files, logger } = this.#options;
    let found: CertificatePair | undefined;
    try {
      found = readPair(files);
      if (!isSame(found, this.#current) && !isSame(found, this.#rejectedPair)) this.#install(checkPair(found, files));
      if (isSame(found, this.#current)) [this.#failure, this.#rejectedPair] = [undefined, undefined];
    } catch (error) {
      if (!hasCode(error, "config-invalid")) throw error;
      if (found !== undefined || !this.#isUnreadable)
        logger.warn(`keeping the previous certificate, because the new one is unusable: ${error.message}`);
      this.#rejectedPair = found;
      this.#failure = error.message;
    }
    this.#isUnreadable = found === undefined;
    this.#warnOfExpiry();
  }

  #install(found: Certificate): void {
    const { cert, key, expiresAt } = found;
    for (const server of this.#servers) server.setSecureContext({ cert, key });
    this.#current = found;
    this.#warnedMs = Number.NEGATIVE_INFINITY;
    this.#options.logger.info({ ends: expiresAt }, "new connections get the renewed certificate");
  }

  #warnOfExpiry(): void {
    const { clock, logger, files } = this.#options;
    const remainingMs = this.#current.expiresAt.getTime() - clock.wallMs();
    const nowMs = clock.monotonicMs();
    if (clock.wallMs() < this.renewByMs || nowMs - this.#warnedMs < dayMs) return;
    this.#warnedMs = nowMs;
    const ends = this.#current.expiresAt.toISOString();
    if (remainingMs > 0) logger.warn(`the certificate in ${files.certificate} expires at ${ends}: renew it`);
    else
      logger.error(`the certificate in ${files.certificate} expired at ${ends}, so clients refuse this node: renew it`);
  }
}

function isSame(one: CertificatePair, other: CertificatePair | undefined): boolean {
  return one.cert === other?.cert && one.key === other.key;
}
