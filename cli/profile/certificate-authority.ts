/**
 * Loads the certificates of a private certificate authority (`--ca` or `DEPOSITO_CA`), and makes the CLI trust them for
 * TLS.
 */

import { readPemFile } from "../../node/config/settings-file.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Texts } from "../texts/texts.ts";

/**
 * Returns the PEM certificates from the file named by the option, or else by the environment.
 * @throws {CommandError} `usage`
 */
export function loadCaCertificates(
  option: string | undefined,
  environment: NodeJS.ProcessEnv,
  texts: Texts,
): string | undefined {
  const path = option ?? environment["DEPOSITO_CA"]?.trim();
  if (!path) return undefined;
  try {
    const certificates = parseCertificates(readPemFile(path));
    if (certificates.length > 0) return certificates.join("\n");
  } catch (error) {
    throw new CommandError("usage", texts.invalidCaFile(path, (error as Error).message));
  }
  throw new CommandError("usage", texts.invalidCaFile(path, texts.noCertificate));
}

/** Makes this process trust only the given authority and those in `NODE_EXTRA_CA_CERTS`. */
export function trustCaCertificates(ca: string | undefined): void {
  if (ca === undefined) return;
  // Loaded here, because few commands need it.
  const tls = process.getBuiltinModule("node:tls");
  tls.setDefaultCACertificates([...tls.getCACertificates("extra"), ...parseCertificates(ca)]);
}

/** @throws if a certificate is malformed */
function parseCertificates(pem: string): readonly string[] {
  const { X509Certificate } = process.getBuiltinModule("node:crypto");
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
  return blocks.map((block) => new X509Certificate(block).toString());
}
