/**
 * Reed-Solomon over GF(256), compatible with the default code of the Go library klauspost/reedsolomon, which MinIO uses.
 *
 * That library's matrix is a Vandermonde matrix on the points 0, 1, 2, …, normalized so that the data shards come first.
 * So at each offset, shard `i` holds the value at `i` of one polynomial, whose degree is below the number of data
 * shards. Any that many shards determine it, and Lagrange's formula gives the others.
 */

import { allocateTransient } from "../../base/transient-buffers.ts";

/** x^8 + x^4 + x^3 + x^2 + 1 */
const modulus = 0x11d;

/** `products[a][b]` is a times b. Addition and subtraction are both XOR. */
const products = Array.from({ length: 256 }, (_, a) => Uint8Array.from({ length: 256 }, (_zero, b) => multiply(a, b)));

function multiply(a: number, b: number): number {
  let product = 0;
  for (let bit = 7; bit >= 0; bit--)
    product = (product << 1) ^ (product & 0x80 ? modulus : 0) ^ ((b >> bit) & 1 ? a : 0);
  return product;
}

function timesTable(factor: number): Uint8Array {
  return products[factor] as Uint8Array;
}

/** Computes the shard at `index`, from 0. `known` has shards of one size by index, at least as many as hold data. */
export function computeShard(index: number, known: ReadonlyMap<number, Uint8Array>): Buffer {
  const result = allocateTransient(known.values().next().value?.length ?? 0).fill(0);
  for (const [point, shard] of known) {
    let [numerator, denominator] = [1, 1];
    for (const other of known.keys())
      if (other !== point)
        [numerator, denominator] = [multiply(numerator, index ^ other), multiply(denominator, point ^ other)];
    const weight = timesTable(denominator).indexOf(numerator);
    addMultiple(result, shard, timesTable(weight));
  }
  return result;
}

function addMultiple(sum: Uint8Array, shard: Uint8Array, table: Uint8Array): void {
  for (let at = 0; at < sum.length; at++) sum[at] = (sum[at] as number) ^ (table[shard[at] as number] as number);
}
