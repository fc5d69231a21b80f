import { approximateBytes } from "../../base/approximate-bytes.ts";

/** A sample of a number of bytes: its name, its labels, its value. */
const bytesSample = /^(deposito_(?!node_takes_)\w*_bytes(_total)?(?:\{.*\})?) (\d+)$/gm;
/** Fine enough for the rate of a busy node, and too coarse for the size of a file. */
const counterStep = 10_000_000;

/**
 * The metrics as everyone may read them. Bytes are rounded down, because exact numbers would tell the size of a client's
 * deposit; their order of magnitude is enough for graphs and alerts.
 */
export function publicMetrics(exact: string): string {
  return exact.replaceAll(bytesSample, (_, series: string, isCounter: string | undefined, value: string) => {
    const bytes = Number(value);
    return `${series} ${isCounter === undefined ? approximateBytes(bytes) : bytes - (bytes % counterStep)}`;
  });
}
