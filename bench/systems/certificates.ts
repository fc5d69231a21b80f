/** Makes a certificate for the servers of a benchmark, which this process then trusts. */

import { copyFileSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setDefaultCACertificates } from "node:tls";
import { TestAuthority } from "../../test/support/certificates.ts";

/** Returns a folder for `--certs-dir`. */
export function makeCertificates(parent: string): string {
  const folder = join(parent, "certs");
  mkdirSync(folder);
  const authority = new TestAuthority(folder);
  const { certificate, key } = authority.issue();
  copyFileSync(certificate, join(folder, "public.crt"));
  copyFileSync(key, join(folder, "private.key"));
  setDefaultCACertificates([readFileSync(authority.caFile)]);
  return folder;
}
