// Returns a function that runs tasks one at a time, so that only one decoded file is in memory.
export function serialRunner(): <Result>(task: () => Promise<Result>) => Promise<Result> {
  let last: Promise<unknown> = Promise.resolve();
  return (task) => {
    const result = last.then(task);
    last = Promise.allSettled([result]).then(() => undefined);
    return result;
  };
}
