/**
 * A test-only guard against spreading records that have getters. Spreading copies only own properties and silently
 * drops the getters of the class, which the compiler cannot detect behind an interface.
 *
 * Such a record calls `guardAgainstSpread`. It then throws when it is spread, destructured with a rest element, or
 * passed to `Object.assign`. The guard is off in production: it costs about 0.2 µs per record, and listings create
 * thousands.
 */

const guardKey = Symbol("spread guard");
const guard: PropertyDescriptor = {
  enumerable: true,
  get(this: object): never {
    throw new TypeError(`a ${this.constructor.name} was spread, which drops its getters: read the fields by name`);
  },
};

let isEnabled = false;

export function enableSpreadGuard(): void {
  isEnabled = true;
}

export function guardAgainstSpread(record: object): void {
  if (isEnabled) Object.defineProperty(record, guardKey, guard);
}
