/**
 * Spreading an object copies its own properties, and silently drops the getters of its class. The compiler cannot see that behind
 * an interface. So a record with getters calls `guardAgainstSpread`, and throws when it is spread, destructured with a rest, or
 * passed to `Object.assign`. Only tests turn this on: it costs about 0.2 µs for each record, and lists make them by the thousand.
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
