/** Finds the certificate of `deposito server`, in the places where MinIO looks for it. */

import { existsSync, lstatSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { type CertificateFiles, readCertificate } from "../../config/certificate.ts";
import type { ServerFlags } from "../flags.ts";
import { refusal } from "../refusal.ts";
import { unquote } from "./addresses.ts";
import type { Variables } from "./variables.ts";

/** MinIO's Helm charts pass this to `--certs-dir` also when TLS is off. */
const chartFolder = /^\/etc\/minio\/certs\/?$/;

/**
 * MinIO serves plain HTTP if the files are missing. Here, asking for TLS yields TLS or an error.
 * @throws {DepositoError} `config-invalid`
 */
export function readTls(
  { certsDir, configDir }: ServerFlags,
  variables: Variables,
  home: string | undefined,
): { readonly files: CertificateFiles | undefined; readonly warnings: readonly string[] } {
  const { MINIO_SCHEME: scheme = "http", MINIO_CERTS_DIR: bitnamiDir } = variables;
  if (!/^https?$/i.test(scheme)) throw refusal(`MINIO_SCHEME is ${scheme}: it must be http or https`);
  const isHttps = /^https$/i.test(scheme);
  const required = certsDir ?? (isHttps ? (bitnamiDir ?? "/certs") : undefined);
  // MinIO finds certificates in its configuration directory without being asked.
  const minioDir = configDir ?? (home ? join(home, ".minio") : undefined);
  const folder = required ?? bitnamiDir ?? (minioDir && join(unquote(minioDir), "certs"));
  if (folder === undefined) return { files: undefined, warnings: [] };
  const files = { certificate: resolve(unquote(folder), "public.crt"), key: resolve(unquote(folder), "private.key") };
  const missing = [files.certificate, files.key].filter((path) => !existsSync(path));
  if (required === undefined && missing.length === 2) return { files: undefined, warnings: [] };
  if (!isHttps && chartFolder.test(unquote(folder)) && isUnused(resolve(unquote(folder)))) {
    const warning =
      `${folder} has no certificate, so this server serves plain HTTP, and passwords and files travel unencrypted. ` +
      "For TLS, put public.crt and private.key there";
    return { files: undefined, warnings: [warning] };
  }
  if (missing.length > 0)
    throw refusal(
      `${missing[0]} is missing or cannot be reached: TLS needs public.crt and private.key in that directory`,
    );
  readCertificate(files);
  return { files, warnings: [] };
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
