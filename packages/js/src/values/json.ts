// What becomes of a value on its way through JSON.
type Plain = null | boolean | number | string | readonly Plain[] | { readonly [key: string]: Plain };
type Nothing = ReturnType<() => void>;
type Method = (...values: never[]) => unknown;
type Refused = bigint | symbol | Method | ReadonlyMap<unknown, unknown> | ReadonlySet<unknown> | PromiseLike<unknown>;
/** A field that is undefined is left out, so it still reads as undefined. */
type Field<Value> = Value extends undefined ? undefined : Converted<Value>;
type FieldName<Name, Value> = unknown extends Value ? Name : [Value] extends [Method] ? never : Exclude<Name, symbol>;

type Converted<Value> = unknown extends Value
  ? Value
  : Value extends Plain
    ? Value
    : Value extends { toJSON(...values: never[]): infer Written }
      ? Converted<Written>
      : Value extends Nothing
        ? null
        : Value extends Refused
          ? never
          : Value extends readonly unknown[]
            ? { [Index in keyof Value]: Converted<Value[Index]> }
            : keyof Value extends never
              ? Value
              : [Value, "stack"] extends [Error, keyof Value]
                ? { name: string; message: string }
                : { [Name in keyof Value as FieldName<Name, Value[Name]>]: Field<Value[Name]> };

/**
 * The type in which a result comes back: a Date is a string, undefined is null, and an instance has lost its methods.
 * The result of a function that returns `void` stays `void`, which tells its caller not to look at the null.
 */
export type Json<Value> = Value extends undefined ? Converted<Value> : Value extends Nothing ? Value : Converted<Value>;

/**
 * Nothing is assignable to this while `Value` depends on a type parameter. An overload with such a `this` is then skipped, so that
 * a generic function can pass a result on as its own `Value`.
 */
export type IfKnown<Value> = Json<Value> extends infer Known ? (Known extends unknown ? unknown : never) : never;

const SIXTEEN_DIGITS = /\d{16}/;
const STRINGS_AND_NUMBERS = /"[^"\\]*(?:\\.[^"\\]*)*"|[\d.eE+]+/g;

export type Warn = (text: string) => void;

/** Other languages write integers of any size. Only a text with 16 digits in a row is read a second time. */
export function warnOfLargeIntegers(json: string | undefined, what: string, warn: Warn): void {
  if (!json || !SIXTEEN_DIGITS.test(json) || !/^\s*[-\d[{]/.test(json)) return;
  if (json.match(STRINGS_AND_NUMBERS)?.some((token) => /^\d{16,}$/.test(token) && !Number.isSafeInteger(Number(token)))) {
    warn(`${what} has an integer beyond 2^53, which a number cannot hold exactly: send it as a string`);
  }
}
