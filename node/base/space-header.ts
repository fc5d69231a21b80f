/** The response header in which `deposito lend` tells its borrower how much space is left, as `FREE/TOTAL` in bytes. */

interface Space {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

export const spaceHeader = "x-deposito-space";

export function formatSpace({ freeBytes, totalBytes }: Space): string {
  return `${freeBytes}/${totalBytes}`;
}

/** Undefined if the header is absent or malformed. */
export function parseSpace(header: string | readonly string[] | undefined): Space | undefined {
  const [, free, total] = /^(\d{1,15})\/(\d{1,15})$/.exec(String(header)) ?? [];
  const space = { freeBytes: Number(free), totalBytes: Number(total) };
  return space.freeBytes <= space.totalBytes ? space : undefined;
}
