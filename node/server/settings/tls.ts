/** Finds the certificate of `deposito server` and the authorities that it trusts, where MinIO looks for them. */

import { existsSync, lstatSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { type CertificateFiles, parseCertificates, readCertificate } from "../../config/certificate.ts";
import type { ServerFlags } from "../flags.ts";
import { refusal } from "../refusal.ts";
import { unquote } from "./addresses.ts";
import type { Variables } from "./variables.ts";

/** MinIO's Helm charts pass this to `--certs-dir` also when TLS is off. */
const chartFolder = /^\/etc\/minio\/certs\/?$/;

interface TlsSettings {
  readonly files: CertificateFiles | undefined;
  /** PEM certificates. */
  readonly authorities: readonly string[];
  readonly warnings: readonly string[];
}

/**
 * MinIO serves plain HTTP if the files are missing. Here, asking for TLS yields TLS or an error.
 * @throws {DepositoError} `config-invalid`
 */
export function readTls(
  { certsDir, configDir }: ServerFlags,
  variables: Variables,
  home: string | undefined,
): TlsSettings {
  const { MINIO_SCHEME: scheme = "http", MINIO_CERTS_DIR: bitnamiDir } = variables;
  if (!/^https?$/i.test(scheme)) throw refusal(`MINIO_SCHEME is ${scheme}: it must be http or https`);
  const isHttps = /^https$/i.test(scheme);
  const required = certsDir ?? (isHttps ? (bitnamiDir ?? "/certs") : undefined);
  // MinIO finds certificates in its configuration directory without being asked.
  const minioDir = configDir ?? (home ? join(home, ".minio") : undefined);
  const folder = required ?? bitnamiDir ?? (minioDir && join(unquote(minioDir), "certs"));
  if (folder === undefined) return { files: undefined, authorities: [], warnings: [] };
  const { authorities, warnings } = readAuthorities(resolve(unquote(folder), "CAs"));
  const files = { certificate: resolve(unquote(folder), "public.crt"), key: resolve(unquote(folder), "private.key") };
  const missing = [files.certificate, files.key].filter((path) => !existsSync(path));
  if (required === undefined && missing.length === 2) return { files: undefined, authorities, warnings };
  if (!isHttps && chartFolder.test(unquote(folder)) && isUnused(resolve(unquote(folder)))) {
    const warning =
      `${folder} has no certificate, so this server serves plain HTTP, and passwords and files travel unencrypted. ` +
      "For TLS, put public.crt and private.key there";
    return { files: undefined, authorities, warnings: [...warnings, warning] };
  }
  if (missing.length > 0)
    throw refusal(
      `${missing[0]} is missing or cannot be reached: TLS needs public.crt and private.key in that directory`,
    );
  readCertificate(files);
  return { files, authorities, warnings };
}

/** As in MinIO, an entry that cannot be used does not prevent the start. */
function readAuthorities(folder: string): Omit<TlsSettings, "files"> {
  const warnings: string[] = [];
  const orWarn = (read: () => readonly string[]) => {
    try {
      return read();
    } catch (error) {
      warnings.push(`an authority is not trusted: ${(error as Error).message}`);
      return [];
    }
  };
  const readFile = (path: string) =>
    statSync(path).isFile() ? parseCertificates(readFileSync(path, "utf8"), path).map(String) : [];
  const names = existsSync(folder) ? orWarn(() => readdirSync(folder)) : [];
  return { authorities: names.flatMap((name) => orWarn(() => readFile(join(folder, name)))), warnings };
}

/**
 * Any entry but the trusted authorities, a broken link, or a folder that is closed to this user shows that somebody meant
 * to turn TLS on. Kubernetes keeps a volume's files in folders that begin with `..`, and links to each from the top.
 */
function isUnused(folder: string): boolean {
  try {
    if (lstatSync(folder, { throwIfNoEntry: false }) === undefined) return true;
    return readdirSync(folder).every((name) => name === "CAs" || name.startsWith(".."));
  } catch {
    return false;
  }
}
