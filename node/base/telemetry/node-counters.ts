/** What a node has counted since it started: its S3 requests, and what its process uses of the machine. */

export type ProcessFigure = "cpuSeconds" | "residentBytes" | "openFiles" | "rchar" | "wchar" | "syscr" | "syscw";
export type Usage = Partial<Record<ProcessFigure, number>>;

export type Traffic = Record<"receivedBytes" | "sentBytes", number>;

/** The field names are part of the peer protocol. */
export interface NodeCounters {
  readonly responses: readonly { readonly route: string; readonly status: number; readonly count: number }[];
  /** Cumulative. The bound of a route's last bucket is null. */
  readonly durations: readonly { readonly route: string; readonly maxSeconds: number | null; readonly count: number }[];
  readonly traffic: Traffic;
  /** The part of `traffic` that belongs to the client that was asked for. */
  readonly clientTraffic: Traffic;
  readonly process: Usage;
}
