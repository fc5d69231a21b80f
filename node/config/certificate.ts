import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { DepositoError } from "../base/errors.ts";
import { readPemFile } from "./settings-file.ts";

/** The paths of PEM files: a certificate with its chain, and its key. */
export interface CertificateFiles {
  readonly certificate: string;
  readonly key: string;
}

/** The texts of these files. */
export interface CertificatePair {
  readonly cert: string;
  readonly key: string;
}

/** What a server proves its name with. */
export interface Certificate extends CertificatePair {
  /** Clients refuse it from then on. */
  readonly expiresAt: Date;
  readonly lifetimeMs: number;
}

/** @throws {DepositoError} `config-invalid`: why no server could use the two files. */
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
        : `the key in ${files.key} belongs to another certificate than the one in ${files.certificate}`,
    );
  }
  try {
    createSecureContext({ cert, key });
  } catch (error) {
    throw configError(`${files.certificate} is of no use: ${(error as Error).message}`, error);
  }
  return {
    cert,
    key,
    expiresAt: leaf.validToDate,
    lifetimeMs: leaf.validToDate.getTime() - leaf.validFromDate.getTime(),
  };
}

const certificateBlocks = /-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]*-----END [^-]*-----/g;

/** The server's own one is the first. */
function parseCertificates(pem: string, path: string): readonly [X509Certificate, ...X509Certificate[]] {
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
      ? `${path} has a key, where the certificate belongs`
      : `${path} has no whole certificate in PEM; from a .der or .cer file, openssl x509 -inform der -in FILE makes one`,
  );
}

function parsePrivateKey(pem: string, path: string): KeyObject {
  if (pem.includes("ENCRYPTED"))
    throw configError(
      `the key in ${path} is encrypted, and a node that starts has no password: write it without one, with ` +
        `openssl pkey -in ${path} -out FILE, readable by the node's account alone`,
    );
  try {
    return createPrivateKey(pem);
  } catch (error) {
    throw configError(`${path} has no whole key in PEM`, error);
  }
}

function configError(message: string, cause?: unknown): DepositoError {
  return new DepositoError("config-invalid", message, { cause });
}
