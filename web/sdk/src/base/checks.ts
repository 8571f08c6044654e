// Validates the arguments of public methods before they have any effect. signatures.ts lists the rules.
import { ChasquiError } from './error.js';
import { allowAbandoning } from './lifetime.js';

// Throws INVALID_ARGUMENT if `value` does not fit. `path` names the value in the error.
export type Check = (value: unknown, path: string) => void;

// The parameters of a method, in order. A name that starts with "..." checks an array of all arguments.
type Signature = Record<string, Check>;

const shownCharactersMax = 40;

// Unlike `instanceof`, this also recognizes an object from another frame or VM context.
export function typeName(value: unknown): string {
  return Object.prototype.toString.call(value).slice(8, -1);
}

function describe(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value.slice(0, shownCharactersMax));
  if (typeof value === 'number' || typeof value === 'boolean' || value === undefined || value === null)
    return String(value);
  return `of type ${typeName(value)}`;
}

export function rule(expected: string, fits: (value: unknown) => boolean, show = describe): Check {
  return (value, path) => {
    if (!fits(value)) throw new ChasquiError('INVALID_ARGUMENT', `${path} must be ${expected}, but is ${show(value)}`);
  };
}

export const string = rule('a string', (value) => typeof value === 'string');
export const secret = rule(
  'a string',
  (value) => typeof value === 'string',
  (value) => `of type ${typeName(value)}`,
);
export const boolean = rule('true or false', (value) => typeof value === 'boolean');
export const callback = rule('a function', (value) => typeof value === 'function');

export function number(min: number, max: number): Check {
  return rule(
    `a number from ${String(min)} to ${String(max)}`,
    (value) => typeof value === 'number' && value >= min && value <= max,
  );
}
export function integer(min: number, max: number): Check {
  return rule(
    `an integer from ${String(min)} to ${String(max)}`,
    (value) => typeof value === 'number' && Math.floor(value) === value && value >= min && value <= max,
  );
}
export function oneOf(choices: readonly string[]): Check {
  return rule(`one of "${choices.join('", "')}"`, (value) => choices.includes(value as string));
}
export function optional(check: Check): Check {
  return (value, path) => {
    if (value !== undefined) check(value, path);
  };
}
export function nullable(check: Check): Check {
  return (value, path) => optional(check)(value ?? undefined, path);
}
export function array(check: Check): Check {
  return (value, path) => {
    rule('an array', Array.isArray)(value, path);
    for (const [i, item] of (value as unknown[]).entries()) check(item, `${path}[${String(i)}]`);
  };
}
// Selects the check by the value, for a parameter that has several forms.
export function either(test: (value: unknown) => boolean, ifTrue: Check, ifFalse: Check): Check {
  return (value, path) => (test(value) ? ifTrue : ifFalse)(value, path);
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeName(value) === 'Object' || typeName(value) === 'Module';
}
function stem(key: string): string {
  return key.toLowerCase().replace(/_|s$/g, '');
}

// Applications pass objects that have further properties, so an unknown one is an error only if `isExact`, or if it
// looks like a misspelling of a missing one.
export function object(required: Signature, optionals: Signature = {}, { isExact = false } = {}): Check {
  const known = Object.keys({ ...required, ...optionals });
  // A built-in object such as GeolocationCoordinates qualifies through its required properties.
  const fits = (value: unknown): boolean =>
    isObject(value) || Object.keys(required).some((key) => key in Object(value));
  return (value, path) => {
    rule('an object', fits)(value, path);
    const fields = value as Record<string, unknown>;
    for (const key of Object.keys(fields).filter((key) => !known.includes(key))) {
      const meant = known.filter((name) => isExact || (stem(name) === stem(key) && !(name in fields)));
      if (meant.length > 0)
        throw new ChasquiError(
          'INVALID_ARGUMENT',
          `${path} has the unknown property "${key}": use ${meant.join(', ')}`,
        );
    }
    for (const [key, check] of Object.entries(required)) check(fields[key], `${path}.${key}`);
    for (const [key, check] of Object.entries(optionals)) optional(check)(fields[key], `${path}.${key}`);
  };
}

// Wraps the methods of a class or prototype, so that those in `sync` throw for a bad argument and those in `async`
// reject. Surplus arguments are ignored.
export function guard(
  target: object,
  methods: { sync?: Record<string, Signature>; async: Record<string, Signature> },
): void {
  for (const [name, signature] of Object.entries({ ...methods.sync, ...methods.async })) {
    const method = Reflect.get(target, name) as (...args: unknown[]) => unknown;
    Reflect.set(target, name, function (this: unknown, ...args: unknown[]): unknown {
      const call = (): unknown => {
        for (const [i, [parameter, check]] of Object.entries(signature).entries())
          check(parameter.startsWith('...') ? args : args[i], `${name}(): ${parameter.replace('...', '')}`);
        return method.apply(this, args);
      };
      return name in methods.async ? allowAbandoning(new Promise((resolve) => resolve(call()))) : call();
    });
  }
}
