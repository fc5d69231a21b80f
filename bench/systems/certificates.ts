/** Makes a certificate for the servers of a benchmark, which this process then trusts. */

import { copyFileSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setDefaultCACertificates } from "node:tls";
import { TestAuthority } from "../../test/support/certificates.ts";
import { namespaceAddress } from "./minio.ts";

/** Returns a folder for `--certs-dir`. */
export function makeCertificates(parent: string): string {
  const folder = join(parent, "certs");
  mkdirSync(folder);
  const authority = new TestAuthority(folder);
  const { certificate, key } = authority.issue({ names: `IP:127.0.0.1,IP:${namespaceAddress}` });
  copyFileSync(certificate, join(folder, "public.crt"));
  copyFileSync(key, join(folder, "private.key"));
  // MinIO's nodes trust each other through this folder.
  mkdirSync(join(folder, "CAs"));
  copyFileSync(authority.caFile, join(folder, "CAs", "authority.crt"));
  setDefaultCACertificates([readFileSync(authority.caFile)]);
  return folder;
}
