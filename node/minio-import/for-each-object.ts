/** Works on many objects at once, in bounded memory. */

import type { StoredObject } from "./format/types.ts";

/** Many small objects share one sync and one log entry. A large one takes several slots, because it holds buffers. */
const slots = 64;
const maxSlotsPerObject = 32;
const bytesPerSlot = 256 * 1024;

/** After a failure, waits for the tasks in flight and throws the first error. */
export async function forEachObject(
  objects: AsyncIterable<StoredObject>,
  task: (object: StoredObject) => Promise<void>,
): Promise<void> {
  const failures: unknown[] = [];
  let [free, wake] = [slots, () => {}];
  const untilFree = async (count: number): Promise<void> => {
    while (free < count) await new Promise<void>((resolve) => (wake = resolve));
  };
  try {
    for await (const object of objects) {
      const count = Math.min(maxSlotsPerObject, 1 + Math.floor(sizeOf(object) / bytesPerSlot));
      await untilFree(count);
      if (failures.length > 0) break;
      free -= count;
      void task(object)
        .catch((error: unknown) => failures.push(error))
        .then(() => {
          free += count;
          wake();
        });
    }
  } finally {
    await untilFree(slots);
  }
  if (failures.length > 0) throw failures[0];
}

export function sizeOf({ versions }: StoredObject): number {
  return versions.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}
