/**
 * Reads and validates a TLS certificate and its private key from PEM files. The errors name common mistakes, such as
 * swapped files or an encrypted key.
 */

import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { DepositoError } from "../base/errors.ts";
import { readPemFile } from "./settings-file.ts";

/** The paths of PEM files: a certificate with its chain, and its key. */
export interface CertificateFiles {
  readonly certificate: string;
  readonly key: string;
}

/** The contents of the two PEM files. */
export interface CertificatePair {
  readonly cert: string;
  readonly key: string;
}

/** A validated certificate with its key. */
export interface Certificate extends CertificatePair {
  readonly expiresAt: Date;
  readonly lifetimeMs: number;
}

/** @throws {DepositoError} `config-invalid`: the files are unreadable or are not a usable pair. */
export function readCertificate(files: CertificateFiles): Certificate {
  return checkPair(readPair(files), files);
}

/** @throws {DepositoError} `config-invalid` */
export function readPair({ certificate, key }: CertificateFiles): CertificatePair {
  return { cert: readPemFile(certificate), key: readPemFile(key) };
}

/** @throws {DepositoError} `config-invalid` */
export function checkPair({ cert, key }: CertificatePair, files: CertificateFiles): Certificate {
  const [leaf, ...chain] = parseCertificates(cert, files.certificate);
  const privateKey = parsePrivateKey(key, files.key);
  if (!leaf.checkPrivateKey(privateKey)) {
    const isKeyOfChain = chain.some((certificate) => certificate.checkPrivateKey(privateKey));
    throw configError(
      isKeyOfChain
        ? `${files.certificate} must begin with the server's own certificate, and its chain must come after it`
        : `the key in ${files.key} does not match the certificate in ${files.certificate}`,
    );
  }
  try {
    createSecureContext({ cert, key });
  } catch (error) {
    throw configError(`${files.certificate} cannot be used for TLS: ${(error as Error).message}`, error);
  }
  return {
    cert,
    key,
    expiresAt: leaf.validToDate,
    lifetimeMs: leaf.validToDate.getTime() - leaf.validFromDate.getTime(),
  };
}

const certificateBlocks = /-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]*-----END [^-]*-----/g;

/** Returns the certificates in file order. The first must be the server's own (leaf) certificate. */
export function parseCertificates(pem: string, path: string): readonly [X509Certificate, ...X509Certificate[]] {
  let certificates: readonly X509Certificate[];
  try {
    certificates = (pem.match(certificateBlocks) ?? []).map((block) => new X509Certificate(block));
  } catch (error) {
    throw configError(`a certificate in ${path} is damaged`, error);
  }
  const [leaf, ...chain] = certificates;
  if (leaf !== undefined) return [leaf, ...chain];
  throw configError(
    pem.includes("PRIVATE KEY-----")
      ? `${path} contains a private key instead of a certificate`
      : `${path} contains no complete PEM certificate; convert a .der or .cer file with openssl x509 -inform der -in FILE`,
  );
}

function parsePrivateKey(pem: string, path: string): KeyObject {
  if (pem.includes("ENCRYPTED"))
    throw configError(
      `the key in ${path} is encrypted, but a node cannot ask for a password: decrypt it with ` +
        `openssl pkey -in ${path} -out FILE, and make FILE readable only by the node's account`,
    );
  try {
    return createPrivateKey(pem);
  } catch (error) {
    throw configError(`${path} contains no complete PEM private key`, error);
  }
}

function configError(message: string, cause?: unknown): DepositoError {
  return new DepositoError("config-invalid", message, { cause });
}
