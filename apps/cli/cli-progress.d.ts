// Types for the part of the npm package cli-progress that this project uses. The package itself contains no types.
declare module "cli-progress" {
  type Formatter = (options: BarOptions, state: object, payload: { readonly format: string }) => string;
  interface BarOptions {
    readonly format: string | Formatter;
    readonly stream?: { readonly isTTY: boolean; readonly columns: number; write(text: string): void };
    readonly barsize?: number;
    readonly linewrap?: boolean;
    readonly clearOnComplete?: boolean;
  }
  class SingleBar {
    constructor(options: BarOptions, preset: object);
    /** Shows the bar. Its format string can refer to the values in `payload` by their names. */
    start(total: number, value: number, payload?: object): void;
    update(value: number, payload?: object): void;
    setTotal(total: number): void;
    stop(): void;
  }
  const progress: {
    readonly SingleBar: typeof SingleBar;
    readonly Format: { readonly Formatter: Formatter };
    readonly Presets: { readonly shades_classic: object };
  };

  // The package is CommonJS, so its default export is the whole module.
  export { progress as default, type SingleBar };
}
