import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { DepositoError } from "./base/errors.ts";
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
  readonly endsAt: Date;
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
  const [own, ...others] = certificatesIn(cert, files.certificate);
  const secret = keyIn(key, files.key);
  if (!own.checkPrivateKey(secret)) {
    const isLater = others.some((each) => each.checkPrivateKey(secret));
    throw invalid(
      isLater
        ? `${files.certificate} must begin with the server's own certificate, and its chain must come after it`
        : `the key in ${files.key} belongs to another certificate than the one in ${files.certificate}`,
    );
  }
  try {
    createSecureContext({ cert, key });
  } catch (error) {
    throw invalid(`${files.certificate} is of no use: ${(error as Error).message}`, error);
  }
  return { cert, key, endsAt: own.validToDate, lifetimeMs: own.validToDate.getTime() - own.validFromDate.getTime() };
}

const certificateBlocks = /-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]*-----END [^-]*-----/g;

/** The server's own one is the first. */
function certificatesIn(pem: string, path: string): readonly [X509Certificate, ...X509Certificate[]] {
  let found: readonly X509Certificate[];
  try {
    found = (pem.match(certificateBlocks) ?? []).map((block) => new X509Certificate(block));
  } catch (error) {
    throw invalid(`a certificate in ${path} is damaged`, error);
  }
  const [own, ...others] = found;
  if (own !== undefined) return [own, ...others];
  throw invalid(
    pem.includes("PRIVATE KEY-----")
      ? `${path} has a key, where the certificate belongs`
      : `${path} has no whole certificate in PEM; from a .der or .cer file, openssl x509 -inform der -in FILE makes one`,
  );
}

function keyIn(pem: string, path: string): KeyObject {
  if (pem.includes("ENCRYPTED"))
    throw invalid(
      `the key in ${path} is encrypted, and a node that starts has no password: write it without one, with ` +
        `openssl pkey -in ${path} -out FILE, readable by the node's account alone`,
    );
  try {
    return createPrivateKey(pem);
  } catch (error) {
    throw invalid(`${path} has no whole key in PEM`, error);
  }
}

function invalid(message: string, cause?: unknown): DepositoError {
  return new DepositoError("config-invalid", message, { cause });
}
