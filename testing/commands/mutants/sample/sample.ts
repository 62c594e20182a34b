// Code for the test of mutation testing. sample.test.ts leaves some of it untested on purpose.

export function countDown(from: number): number[] {
  const numbers: number[] = [];
  let next = from;
  while (next > 0) {
    numbers.push(next);
    next--;
  }
  return numbers;
}

export function sizeOf(count: number): string {
  return count >= 10 ? "large" : "small";
}

export function neverCalled(count: number): number {
  return count + 1;
}

export function whenReady(): Promise<void> {
  return new Promise((resolve) => {
    resolve();
  });
}

function doubled(count: number): number {
  return count * 2;
}

export const computedAtLoading = doubled(4);
