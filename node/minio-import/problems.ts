/** What the import cannot take over exactly. Each problem stops the start, unless the operator has named its kind. */

/** The values of `--import-skip`, with what the operator accepts by naming one. */
export const problemKinds = {
  encrypted: "encrypted versions are left out",
  tiered: "versions whose bytes are on another store are left out",
  damaged: "damaged versions are left out",
  unsupported: "versions and buckets that deposito cannot store are left out",
  "missing-disk": "versions with bytes on a missing disk are left out",
  running: "the import starts although MinIO seems to run",
  changes: "deposito serves its own data, and what MinIO has written stays only in MinIO's files",
  uploads: "unfinished multipart uploads are left out",
  policy: "these policies are left out, and whoever had one gets no access through it",
  rule: "these lifecycle rules are left out, so their objects do not expire",
  setting: "these settings are left out",
  user: "these users and service accounts are left out",
} as const;

export type ProblemKind = keyof typeof problemKinds;

export interface Problem {
  readonly kind: ProblemKind;
  /** What is affected, such as `photos/a.jpg` or `user anna`. It is MinIO's text, so escape it for a terminal. */
  readonly subject: string;
  readonly reason: string;
}

export type ReportProblem = (problem: Problem) => void;

/** Thrown by the reader for what it cannot read exactly. */
export class UnreadableError extends Error {
  readonly kind: ProblemKind;

  constructor(kind: ProblemKind, reason: string) {
    super(reason);
    this.kind = kind;
  }
}
