/** Stator, a DynamoDB-compatible database, as a server that a Node.js program starts and stops. */

export interface ServerOptions {
  /** Keeps nothing on disk. */
  inMemory?: boolean;
  /** The data folder. The default is ./stator-data. */
  dataDir?: string;
  /** The default is a free port, which a later start() keeps. */
  port?: number;
  /** Files or folders with the tables and data to start with. */
  init?: string | readonly string[];
  /** The region of clients. The default is us-east-1. */
  region?: string;
  /** The keys of clients. The default is "any" for both. */
  credentials?: ClientConfig["credentials"];
  /** Allows reset() and addFault(). */
  dev?: boolean;
  /** Further options of `stator serve`, as in ["--throttling", "on"]. */
  args?: readonly string[];
}

/** The options of stator() in "stator/vitest" and "stator/jest". `init` is relative to the root of the project. */
export interface RunnerOptions extends Pick<ServerOptions, "init" | "args" | "region" | "credentials"> {
  /** Resets the server before each test, which is the default, or only before each file. */
  reset?: "test" | "file";
  /** Overrides the AWS settings of the whole run, which is the default, or only of this project's test files. */
  scope?: "run" | "project";
}

export type FaultKind = "throttle" | "error" | "latency" | "unprocessed" | "conflict" | "index-lag" | "slow-status" | "hold-expiry";

export interface FaultOptions {
  table?: string;
  operation?: string;
  /** The share of the matching requests that the fault affects. The default is 1. */
  rate?: number;
  /** Seeds the choice of that share. */
  seed?: number;
  delayMs?: number;
  /** Ends the fault after so many requests. */
  count?: number;
}

export interface Fault extends Omit<FaultOptions, "table" | "operation"> {
  id: number;
  kind: FaultKind;
  table: string | null;
  operation: string | null;
  description: string;
  /** How often the fault has occurred. */
  injected: number;
}

export interface ClientConfig {
  endpoint: string;
  region: string;
  credentials: { accessKeyId: string; secretAccessKey: string };
  useFipsEndpoint: false;
  useDualstackEndpoint: false;
}

/** The server cannot run here, did not start, has ended, or refused a command. The message says why. */
export class ServerError extends Error {}

/** A server on 127.0.0.1. It neither keeps this process alive nor outlives it. $STATOR_BINARY replaces the packaged program. */
export class Server {
  constructor(options?: ServerOptions);

  /** Resolves when the server is ready. It does nothing if the server is running. */
  start(): Promise<this>;
  /** Shuts the server down. It does nothing if the server is not running. */
  stop(): Promise<void>;
  /** Ends the server as a crash would. */
  kill(): Promise<void>;

  readonly running: boolean;
  /** As in "http://127.0.0.1:41234". It throws before the first start, since an SDK without an endpoint would call AWS. */
  readonly endpoint: string;
  /** The address of /console, /metrics and /readyz. */
  readonly adminUrl: string;
  /** The last lines of the server's log. */
  log(): string;

  /** The argument for `new DynamoDBClient()` and `new DynamoDBStreamsClient()`. */
  clientConfig(): ClientConfig;
  /** Variables that lead SDKs to this server, for example in a child process. */
  environment(): Record<string, string>;

  /** Returns to the tables and data of `init`, and ends all faults. */
  reset(): Promise<void>;
  /** Injects a fault from now on, and returns its id. */
  addFault(kind: FaultKind, options?: FaultOptions): Promise<number>;
  /** The active faults. */
  faults(): Promise<Fault[]>;
  /** Ends the fault with that id, or all faults. */
  clearFaults(id?: number): Promise<void>;
}

/** The server of the current vitest or jest worker. It throws unless the runner's configuration calls stator(). */
export function testServer(): Server;

/** Overrides the option `reset` for the current test file. Call it outside of the tests. */
export function resetBefore(each: "test" | "file"): void;
