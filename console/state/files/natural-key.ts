/**
 * A text in whose place names are compared, code unit by code unit, so that they stand as people read them: `day-2` before `day-10`, capitals and
 * accents beside their letters. Comparing a hundred thousand names by the rules of a language would take seconds.
 */
export function naturalKey(name: string): string {
  const plain = asciiOnly.test(name) ? name : name.normalize("NFD").replaceAll(accents, "");
  // A number stands where its first digit would; of two numbers the longer one is the greater.
  return plain
    .toLowerCase()
    .replaceAll(numbers, (_, digits: string) => `0${String.fromCharCode(digits.length)}${digits}`);
}

const asciiOnly = /^[\0-\x7f]*$/;
const accents = /[\u0300-\u036f]/g;
const numbers = /0*(\d+)/g;
