// The recording that film.cc writes into the page. Times are microseconds since the start of the run.

export interface Period {
  from: number;
  to: number;
}

export interface Server {
  name: string;
  zone: string;
  region: string;
  troubles: (Period & { what: string; stops: boolean })[];
}

// If the run is summarized by zone, the first server of a zone stands for it, and `count` for its links.
export interface Link extends Period {
  sender: number;
  receiver: number;
  what: "cut" | "slow";
  count: number;
}

export interface Shard {
  number: number;
  isMap: boolean;
  replicas: (Period & { servers: number[] })[];
  leaders: (Period & { server: number })[];
}

export interface Hop {
  at: number;
  from: string;
  to: string;
  what: string;
  times: number;
}

export interface Message {
  sender: string;
  text: string;
  shard: number;
  state: "waiting" | "accepted" | "refused" | "abandoned";
  sent: number;
  wait: number;
  delivery: number;
  isDelivered: boolean;
  hops: Hop[];
  causes: (Period & { what: string })[];
}

export interface Run {
  title: string;
  summary: string;
  isOk: boolean;
  verdict: string;
  replay: string;
  explanation: string;
  violatedAt: number;
  end: number;
  loadEnds: number;
  sent: number;
  byZone: boolean;
  remarks: { text: string }[];
  faults: (Period & { label: string; outcome: string })[];
  servers: Server[];
  links: Link[];
  shards: Shard[];
  messages: Message[];
}
