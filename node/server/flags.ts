/** The flags as typed. Every command loads this file for its help, so it imports nothing. */

/** The flags of `deposito server`. */
export interface ServerFlags {
  readonly address?: string | undefined;
  readonly consoleAddress?: string | undefined;
  readonly peerAddress?: string | undefined;
  readonly advertise?: string | undefined;
  readonly machine?: string | undefined;
  readonly zone?: string | undefined;
  readonly join?: string | undefined;
  readonly existing?: boolean | undefined;
  readonly separate?: boolean | undefined;
  readonly acceptUnsafeDisk?: boolean | undefined;
  readonly importSkip?: string | undefined;
  readonly certsDir?: string | undefined;
  readonly config?: string | undefined;
  readonly quiet?: boolean | undefined;
  readonly json?: boolean | undefined;
  readonly anonymous?: boolean | undefined;
  readonly configDir?: string | undefined;
}

/** Returns the typed flags, together with those among the words of `MINIO_OPTS`. */
export type ReadFlags = (minioOptions: readonly string[]) => ServerFlags;

export const acceptUnsafeDiskOption = [
  "--accept-unsafe-disk",
  "use a new directory on mergerfs, FAT or exFAT, where a power cut can lose files; first start only",
] as const;

/** These differ from the defaults of `deposito server`, so that one machine can run both. */
export const lendAddresses = { address: ":9700", consoleAddress: "127.0.0.1:9701" } as const;

/** The flags of `deposito lend`. */
export interface LendFlags
  extends Pick<
    ServerFlags,
    "address" | "consoleAddress" | "peerAddress" | "advertise" | "certsDir" | "json" | "acceptUnsafeDisk"
  > {
  readonly quota?: string | undefined;
  readonly newKey?: boolean | undefined;
  readonly hideKey?: boolean | undefined;
  readonly show?: boolean | undefined;
}

export interface ImportFlags extends Pick<ServerFlags, "config" | "importSkip"> {
  readonly dryRun?: boolean;
  readonly verify?: boolean;
  readonly removeMinio?: boolean;
  readonly acceptDataLoss?: boolean;
  readonly force?: boolean;
}
