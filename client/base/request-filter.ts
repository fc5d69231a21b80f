/** Selects among recent failures or live requests. */

/** A request must meet every condition that is given. */
export interface RequestFilter {
  readonly errors?: boolean | undefined;
  readonly bucket?: string | undefined;
  readonly caller?: string | undefined;
  readonly requestId?: string | undefined;
  readonly minDurationMs?: number | undefined;
}
