/** Reads what a lent directory offers to its borrower, and words it for the lender. */

import { resolve } from "node:path";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import { findServerDirectory, type ServerDirectory } from "../directory/server-directory.ts";
import { refusal } from "../refusal.ts";

export const lentBucket = "lent";

/** The names in `secrets.env` of the borrower's key. It is stored there so that it can be shown again. */
export const keyVariables = { id: "AWS_ACCESS_KEY_ID", secret: "AWS_SECRET_ACCESS_KEY" } as const;

export interface Loan {
  readonly directory: string;
  /** The S3 address and the bucket. */
  readonly url: string;
  /** A name for the remote, which the operator may change. */
  readonly name: string;
  readonly quotaBytes: number;
  readonly keyId: string;
  readonly secret: string;
  /** Set if this machine is a standby. */
  readonly newestPoint?: Date | undefined;
  /** Whether that point leaves out files of the server. */
  readonly lacksFiles?: boolean | undefined;
}

/** Undefined if the directory is not lent, or its key was deleted from `secrets.env`. */
export function loanOf({ layout, manifest, secrets }: ServerDirectory): Loan | undefined {
  const { [keyVariables.id]: keyId, [keyVariables.secret]: secret } = secrets;
  if (manifest.lent === undefined || keyId === undefined || secret === undefined) return undefined;
  const name = manifest.cluster.replace(/^deposito/, "lent");
  return { directory: layout.root, name, ...manifest.lent, keyId, secret };
}

/** @throws {DepositoError} `config-invalid` */
export function readLoan(directory: string): Loan {
  const stored = findServerDirectory(directory);
  const loan = stored && loanOf(stored);
  if (loan !== undefined) return loan;
  throw refusal(`${resolve(directory)} is not lent: name the directory that deposito lend was given`);
}

/** The shell command with which the cluster's operator adds the remote. It contains the secret. */
export function operatorLine({ keyId, secret, name, url }: Loan): string {
  return `${keyVariables.id}=${keyId} ${keyVariables.secret}=${secret} deposito remote add ${name} ${shellQuote(url)}`;
}

/** Only the lines for a `log` lack the secret. */
export function loanLines(loan: Loan, output: "text" | "json" | "log"): readonly string[] {
  const command = operatorLine(loan);
  if (output === "json") return [JSON.stringify({ status: "lending", ...loan, command })];
  const offer = `${loan.directory} lends up to ${sizeText(loan.quotaBytes, "en")} at ${loan.url}`;
  if (output === "log") return [offer, `To see the key, run: deposito lend ${shellQuote(loan.directory)} --show`];
  return [
    offer,
    ...(loan.newestPoint ? [`It stands by. The newest recovery point is of ${loan.newestPoint.toISOString()}.`] : []),
    ...(loan.lacksFiles
      ? ["That point lacks files, which a take-over would lose. deposito status on the server says why."]
      : []),
    "",
    "Send this line to the cluster's operator. It contains the key, so send it like a password:",
    "",
    `  ${command}`,
    "",
    "Add --backup to make this their backup, or --standby if this machine is to take over when theirs fails.",
    "If they have a backup already, add --mirror instead. deposito remote promote then makes it the backup or the standby.",
    "Every node of the cluster must reach that address. If they know this machine by another one, start with --advertise.",
  ];
}
