/** The command that rebuilds a lost server from a remote, which the operator keeps with the recovery key. */

import type { RemoteJson } from "../remotes-wire.ts";
import { shellQuote } from "./shell-quote.ts";

/** It has no `--take-over`, so that somebody who tries it out is stopped while the cluster makes backups. */
export function restoreCommand({ address, region, addressing, hasCaCertificate }: RemoteJson): string {
  return [
    `deposito restore /data --from-remote ${shellQuote(address)} --region ${shellQuote(region)}`,
    ...(addressing === undefined ? [] : [`--addressing ${addressing}`]),
    ...(hasCaCertificate ? ["--store-ca ca.pem"] : []),
  ].join(" ");
}
