// Events with types: `on` returns how to stop listening.

type Listener<Value> = (value: Value) => unknown;

export class Emitter<Events extends object> {
  readonly #listeners = new Map<keyof Events, Set<Listener<never>>>();

  on<Name extends keyof Events>(name: Name, listener: Listener<Events[Name]>): () => void {
    const all = this.#listeners.get(name) ?? new Set();
    this.#listeners.set(name, all.add(listener));
    return () => all.delete(listener);
  }

  // The next one for which `test` holds.
  once<Name extends keyof Events>(
    name: Name,
    test: (value: Events[Name]) => boolean = () => true,
  ): Promise<Events[Name]> {
    return new Promise((resolve) => {
      const stop = this.on(name, (value) => {
        if (!test(value)) return;
        stop();
        resolve(value);
      });
    });
  }

  protected hasListener(name: keyof Events): boolean {
    return Boolean(this.#listeners.get(name)?.size);
  }

  // Resolves once all that the listeners returned has ended. What one of them throws is its own: an unhandled
  // rejection.
  protected emit<Name extends keyof Events>(name: Name, value: Events[Name]): Promise<void> {
    const all = [...(this.#listeners.get(name) ?? [])] as Listener<Events[Name]>[];
    return new Promise((resolve) => {
      let left = all.length;
      if (left === 0) resolve();
      for (const listener of all) {
        const run = async (): Promise<void> => {
          await listener(value);
        };
        void run().finally(() => {
          if (--left === 0) resolve();
        });
      }
    });
  }
}
