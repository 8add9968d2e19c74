// What the copies of this package in one process have in common. A bundler, a module reload or a second version in node_modules
// makes such copies. Later releases must keep the shape of what is shared, or share it under another name.

/** Returns the value of the first copy that has asked for this name. */
export function shared<T>(name: string, create: () => T): T {
  const key = Symbol.for(`baton-client.${name}`);
  if (!(key in globalThis)) Object.defineProperty(globalThis, key, { value: create() });
  return Reflect.get(globalThis, key);
}

/** Makes `instanceof` true for the objects of another copy too. An application's subclasses keep the ordinary test. */
export function shareClasses(classes: Record<string, { prototype: object }>): void {
  for (const [name, kind] of Object.entries(classes)) {
    const brand = Symbol.for(`baton-client.class.${name}`);
    Object.defineProperty(kind.prototype, brand, { value: true });
    Object.defineProperty(kind, Symbol.hasInstance, {
      value(this: object, value: unknown) {
        return this === kind ? brand in Object(value) : Function.prototype[Symbol.hasInstance].call(this, value);
      },
    });
  }
}
