/**
 * MD5's block function (RFC 1321 §3.4) for up to eight messages at once. Each step of MD5 needs the result of the one
 * before, so one message leaves most of a processor idle. Here each message has a lane: integers of its own, or one word
 * of each vector.
 */

import {
  type Code,
  compileLoop,
  createMemory,
  i32,
  i32x4,
  type Local,
  type Loop,
  origin,
  pickWords,
  position,
  type ValueType,
  variable,
  vectorBytes,
} from "./wasm.ts";

export const blockBytes = 64;
const lanesPerVector = 4;
/** A second group of four lanes runs while the first waits for its results. */
const vectorGroups = 2;
export const maxLanes = vectorGroups * lanesPerVector;
/** Up to here integers are faster than vectors, which have no instruction to rotate. */
const maxScalarLanes = 4;
/** How many bytes of each lane are hashed in one call. They are copied, and should stay in the processor's cache. */
export const maxSliceBytes = 16 * 1024;

/** One message. */
export interface Lane {
  /** The words A, B, C and D. */
  readonly state: Int32Array;
  /** Fills `target` with the message's next bytes. */
  read(target: Uint8Array): void;
}

/** Advances the states of 1 to `maxLanes` lanes by `sizeBytes`: at least one whole block, at most `maxSliceBytes`. */
export type HashBlocks = (lanes: readonly Lane[], sizeBytes: number) => void;

// The memory holds these, in order: a vector for each step's constant; four vectors of state for each group; sixteen
// vectors for each group with the words of its current blocks; and a slice of input for each lane.
const constantAt = (step: number): number => step * vectorBytes;
const stateAt = (group: number, word: number): number => constantAt(64) + (4 * group + word) * vectorBytes;
const laneStateAt = (lane: number, word: number): number =>
  stateAt(Math.floor(lane / lanesPerVector), word) + 4 * (lane % lanesPerVector);
const wordAt = (group: number, word: number): number => stateAt(vectorGroups, 0) + (16 * group + word) * vectorBytes;
/** The padding keeps the lanes from competing for the same sets of the cache. */
const inputAt = (lane: number): number => wordAt(vectorGroups, 0) + lane * (maxSliceBytes + 3 * blockBytes);

/** Requires `hasVectors()`. */
export function compileMd5(): HashBlocks {
  const memory = createMemory(inputAt(maxLanes));
  const view = new DataView(memory.buffer);
  for (const step of range(64)) {
    const sine = Math.floor(Math.abs(Math.sin(step + 1)) * 2 ** 32);
    for (const lane of range(lanesPerVector)) view.setUint32(constantAt(step) + 4 * lane, sine, true);
  }
  /** By the number of lanes, and compiled at their first use. */
  const loops: ((sizeBytes: number) => void)[] = [];
  return (lanes, sizeBytes) => {
    for (const [index, lane] of lanes.entries()) {
      for (let word = 0; word < 4; word += 1) view.setInt32(laneStateAt(index, word), lane.state[word] as number, true);
      lane.read(new Uint8Array(memory.buffer, inputAt(index), sizeBytes));
    }
    // An unused lane hashes whatever was left in it, and nothing reads its result.
    const width = lanes.length <= maxScalarLanes ? lanes.length : maxLanes;
    (loops[width] ??= compileLoop(memory, width === maxLanes ? vectorLoop() : scalarLoop(width)))(sizeBytes);
    for (const [index, { state }] of lanes.entries())
      for (let word = 0; word < 4; word += 1) state[word] = view.getInt32(laneStateAt(index, word), true);
  };
}

/** Each lane is a group of its own, so the processor works on one while another waits for its results. */
function scalarLoop(laneCount: number): Loop {
  return blockLoop(i32, laneCount, [], laneStateAt, (lane, word) => i32.load(position, inputAt(lane) + 4 * word));
}

function vectorLoop(): Loop {
  const gather = range(vectorGroups).map((group) => range(4).map((quarter) => transpose(group, 4 * quarter)));
  return blockLoop(i32x4, vectorGroups, gather, stateAt, (group, word) => i32x4.load(origin, wordAt(group, word)));
}

/** The variables are eight for `transpose`, and then A, B, C and D of each group. */
const row = (index: number): Local => variable(index);
const pair = (index: number): Local => variable(4 + index);
const stateVariable = (group: number, word: number): Local => variable(8 + 4 * group + word);

/** Hashes one block of each lane in each iteration. `prepare` runs first, and `wordOf` reads a word of the blocks. */
function blockLoop(
  type: ValueType,
  groupCount: number,
  prepare: Code,
  stateOf: (group: number, word: number) => number,
  wordOf: (group: number, word: number) => Code,
): Loop {
  const groups = range(groupCount);
  const forEachStateWord = (code: (local: Local, at: number) => Code) =>
    groups.map((group) => range(4).map((word) => code(stateVariable(group, word), stateOf(group, word))));
  const steps = range(64).map((step) => groups.map((group) => stepCode(type, group, step, wordOf)));
  const addPreviousState = forEachStateWord((local, at) => [
    local.set(type.add(local.get, type.load(origin, at))),
    type.store(origin, at, local.get),
  ]);
  return {
    variables: { type, count: 8 + 4 * groupCount },
    before: forEachStateWord((local, at) => local.set(type.load(origin, at))),
    body: [prepare, steps, addPreviousState],
    stepBytes: blockBytes,
  };
}

interface Round {
  readonly shifts: readonly number[];
  readonly wordIndex: (step: number) => number;
  /** Adds the round's function of b, c and d to `sum`. It uses b last, because the previous step computes b. */
  readonly addMix: (type: ValueType, sum: Code, b: Code, c: Code, d: Code) => Code;
}

/** The functions F, G, H and I. The two halves of G have no bit in common, so they can be added one by one. */
const rounds: readonly Round[] = [
  {
    shifts: [7, 12, 17, 22],
    wordIndex: (step) => step,
    addMix: ({ add, and, xor }, sum, b, c, d) => add(sum, xor(d, and(b, xor(c, d)))),
  },
  {
    shifts: [5, 9, 14, 20],
    wordIndex: (step) => 5 * step + 1,
    addMix: ({ add, and, not }, sum, b, c, d) => add(add(sum, and(c, not(d))), and(b, d)),
  },
  {
    shifts: [4, 11, 16, 23],
    wordIndex: (step) => 3 * step + 5,
    addMix: ({ add, xor }, sum, b, c, d) => add(sum, xor(b, xor(c, d))),
  },
  {
    shifts: [6, 10, 15, 21],
    wordIndex: (step) => 7 * step,
    addMix: ({ add, or, xor, not }, sum, b, c, d) => add(sum, xor(c, or(b, not(d)))),
  },
];

/** a = b + ((a + mix(b, c, d) + word + constant) <<< shift), where the four variables change roles at each step. */
function stepCode(type: ValueType, group: number, step: number, wordOf: (group: number, word: number) => Code): Code {
  const { shifts, wordIndex, addMix } = rounds[Math.floor(step / 16)] as Round;
  const role = (word: number) => stateVariable(group, (word - step) & 3);
  const [a, b, c, d] = [role(0), role(1), role(2), role(3)];
  // The constant is read from memory, because the compiler would add a literal last, which lengthens the step.
  const input = type.add(wordOf(group, wordIndex(step) % 16), type.load(origin, constantAt(step)));
  return [
    a.set(addMix(type, type.add(a.get, input), b.get, c.get, d.get)),
    a.set(type.add(type.rotateLeft(a.get, shifts[step % 4] as number), b.get)),
  ];
}

/** Turns four words of each of a group's lanes into four vectors, each with the same word of all lanes. */
function transpose(group: number, firstWord: number): Code {
  const store = (word: number, value: Code) => i32x4.store(origin, wordAt(group, firstWord + word), value);
  return [
    range(4).map((lane) => row(lane).set(i32x4.load(position, inputAt(lanesPerVector * group + lane) + 4 * firstWord))),
    pair(0).set(pickWords(row(0).get, row(1).get, [0, 4, 1, 5])),
    pair(1).set(pickWords(row(0).get, row(1).get, [2, 6, 3, 7])),
    pair(2).set(pickWords(row(2).get, row(3).get, [0, 4, 1, 5])),
    pair(3).set(pickWords(row(2).get, row(3).get, [2, 6, 3, 7])),
    store(0, pickWords(pair(0).get, pair(2).get, [0, 1, 4, 5])),
    store(1, pickWords(pair(0).get, pair(2).get, [2, 3, 6, 7])),
    store(2, pickWords(pair(1).get, pair(3).get, [0, 1, 4, 5])),
    store(3, pickWords(pair(1).get, pair(3).get, [2, 3, 6, 7])),
  ];
}

function range(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index);
}
