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

/** Two small files are read again and compared: so it does not matter whether they are renamed, linked or written over. */
const reloadEveryMs = 5000;
const dayMs = 86_400_000;

/**
 * ACME clients renew with a third or half of the lifetime left, so a quarter means that renewal has failed.
 * The alert DepositoCertificateEnds has the same threshold.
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
    "When the certificate of this node's ports ends, in seconds since 1970",
    ({ expiresAt }) => expiresAt.getTime(),
  );
  registerGauge(
    "deposito_tls_certificate_lifetime_seconds",
    "How long that certificate is valid in all",
    ({ lifetimeMs }) => lifetimeMs,
  );
}

export interface CertificateWatcherOptions {
  readonly files: CertificateFiles;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The certificate of a node's doors. Renewed files take effect while connections go on; what cannot be used changes nothing. */
export class CertificateWatcher {
  readonly #options: CertificateWatcherOptions;
  readonly #servers = new Set<Server>();
  #current: Certificate;
  /** What was found last and is of no use. */
  #rejectedPair: CertificatePair | undefined;
  #isUnreadable = false;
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

  /** Gives the server this certificate, and each later one until it closes. */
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

  /** Reads the files again. */
  reload(): void {
    const { files, logger } = this.#options;
    let found: CertificatePair | undefined;
    try {
      found = readPair(files);
      if (!isSame(found, this.#current) && !isSame(found, this.#rejectedPair)) this.#install(checkPair(found, files));
    } catch (error) {
      if (!hasCode(error, "config-invalid")) throw error;
      if (found !== undefined || !this.#isUnreadable)
        logger.warn(`the former certificate stays in use, because the new one cannot be: ${error.message}`);
      this.#rejectedPair = found;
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
    if (remainingMs > warnBeforeMs(this.#current) || nowMs - this.#warnedMs < dayMs) return;
    this.#warnedMs = nowMs;
    const ends = this.#current.expiresAt.toISOString();
    if (remainingMs > 0) logger.warn(`the certificate in ${files.certificate} ends at ${ends}: renew it`);
    else
      logger.error(
        `the certificate in ${files.certificate} has ended at ${ends}, so clients refuse this node: renew it`,
      );
  }
}

function isSame(one: CertificatePair, other: CertificatePair | undefined): boolean {
  return one.cert === other?.cert && one.key === other.key;
}
