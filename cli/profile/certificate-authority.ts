import { X509Certificate } from "node:crypto";
import { readPemFile } from "../../node/config/settings-file.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Texts } from "../texts/texts.ts";

/** The certificates of an own authority, from the file that the command line or else the environment names. @throws {CommandError} `usage` */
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

/** From now on, this process believes only nodes whose certificates come from this authority, or from one in `NODE_EXTRA_CA_CERTS`. */
export function trustCaCertificates(ca: string | undefined): void {
  if (ca === undefined) return;
  // Loaded here, because few commands need it.
  const tls = process.getBuiltinModule("node:tls");
  tls.setDefaultCACertificates([...tls.getCACertificates("extra"), ...parseCertificates(ca)]);
}

/** @throws for a damaged one */
function parseCertificates(pem: string): readonly string[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
  return blocks.map((block) => new X509Certificate(block).toString());
}
