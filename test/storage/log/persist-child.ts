/**
 * A child process that appends, starts new terms, truncates and trims forever, printing "<last index> <term>" after
 * each acknowledged write. It never truncates more entries than it appends in the same write.
 */

import { entries, openStores, position, vote } from "../support.ts";

const { log } = await openStores({ path: process.argv[2] ?? "", tuning: { logWriteBufferBytes: 32 * 1024 } });
let last: number = log.recovered.lastIndex;
let term: number = log.recovered.hardState.term;
let base: number = log.recovered.base.index;
for (let iteration = 0; ; iteration += 1) {
  const newTerm = iteration % 7 === 0;
  if (newTerm) term += 1;
  const from = newTerm ? Math.max(base + 1, last - 2) : last + 1;
  await log.persist({ hardState: newTerm ? vote(term, "n2") : undefined, append: entries(from, last + 5, term) });
  last += 5;
  process.stdout.write(`${last} ${term}\n`);
  if (iteration % 20 === 19) {
    await log.persist({ hardState: undefined, append: entries(last + 1, last + 3, term) });
    await log.trim(position(last + 1, term));
    base = last + 1;
    last += 3;
    process.stdout.write(`${last} ${term}\n`);
  }
}
