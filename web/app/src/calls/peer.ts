// The WebRTC connection of a call, and its negotiation.
//
// A signal replaces the one before it, so each carries this side's whole state. Only the caller makes offers. It begins
// a new round, with an ICE restart, whenever either side finds the connection broken.
import type { Call, RelayServer } from '@chasqui/client';
import { signal } from '@preact/signals';

import { inBackground } from '../in_background.js';
import { relaysCalls } from './state.js';

interface Shown {
  isMuted: boolean;
  hasVideo: boolean;
}
interface Description extends Shown {
  round: number;
  sdp: string;
  candidates: RTCIceCandidateInit[];
  wantedRound: number; // The callee asks for a restart with it.
  isLeaving?: true; // The page is closing, and has no time to record the end of the call.
}

const signalBytesMax = 16_384;
const checkMs = 1_000;
const aliveMs = 3_000;
const disconnectedMsMax = 2_000; // ICE often recovers by itself.
const roundMsMax = 8_000;
const credentialsMsMax = 2_000;

export class Peer {
  readonly isConnected = signal(false);
  readonly remote = signal<Shown>({ isMuted: false, hasVideo: false });
  readonly lacksRelay = signal(false);
  readonly audio = new MediaStream();
  readonly video = signal<MediaStreamTrack | undefined>(undefined);
  readonly #call: Call;
  readonly #isCaller: boolean;
  readonly #connection: RTCPeerConnection;
  readonly #stops: (() => void)[] = [];
  readonly #own: Description = { round: 0, sdp: '', candidates: [], wantedRound: 0, isMuted: false, hasVideo: false };
  #tracks: Record<string, MediaStreamTrack | undefined> = {}; // by kind
  #turn = Promise.resolve(); // Negotiation runs one step at a time.
  #remoteRound = 0;
  readonly #addedCandidates = new Set<string | undefined>();
  #restartAtMs = Infinity;
  #aliveAtMs = 0;

  // Create it only after the user has called or answered.
  constructor(call: Call, relay: RelayServer) {
    this.#call = call;
    this.#isCaller = call.isOutgoing;
    const iceTransportPolicy = relaysCalls.get() ? 'relay' : 'all';
    const connection = new RTCPeerConnection({ iceServers: [relay], iceTransportPolicy, bundlePolicy: 'max-bundle' });
    this.#connection = connection;
    connection.onicecandidate = ({ candidate }) => this.#addOwnCandidate(candidate);
    connection.ontrack = ({ track }) =>
      track.kind === 'audio' ? this.audio.addTrack(track) : (this.video.value = track);
    connection.onconnectionstatechange = () => this.#onConnectionState();
    const timer = setInterval(() => this.#check(), checkMs);
    this.#stops.push(
      () => clearInterval(timer),
      call.on('signal', (data) => this.#step(() => this.#receive(data))),
    );
    const { signal: early } = call;
    if (early) this.#step(() => this.#receive(early));
    if (!this.#isCaller) return;
    // Video is negotiated in a voice call too, so that turning the camera on needs no new offer.
    for (const kind of ['audio', 'video']) connection.addTransceiver(kind);
    this.#step(() => this.#describe(1));
  }

  get isCaller(): boolean {
    return this.#isCaller;
  }
  send(audio: MediaStreamTrack | undefined, video: MediaStreamTrack | undefined, isMuted: boolean): void {
    this.#tracks = { audio, video };
    Object.assign(this.#own, { isMuted: isMuted || !audio, hasVideo: video !== undefined });
    this.#step(() => this.#attachTracks());
    this.#publish();
  }
  announceLeaving(): void {
    this.#own.isLeaving = true;
    this.#publish();
  }
  close(): void {
    for (const stop of this.#stops) stop();
    this.#connection.close();
  }

  // A step that fails leaves the connection down, so the next round or the call's timeout follows.
  #step(run: () => Promise<void>): void {
    const isOpen = (): boolean => this.#connection.signalingState !== 'closed';
    this.#turn = this.#turn
      .then(() => (isOpen() ? run() : undefined))
      .catch((error: unknown) => {
        // The error's message may quote addresses.
        if (isOpen()) console.warn('cannot negotiate the call:', (error as Error).name);
      });
  }
  async #attachTracks(): Promise<void> {
    for (const transceiver of this.#connection.getTransceivers()) {
      transceiver.direction = 'sendrecv';
      await transceiver.sender.replaceTrack(this.#tracks[transceiver.receiver.track.kind] ?? null);
    }
  }
  // Creates this round's offer or answer.
  async #describe(round: number): Promise<void> {
    await this.#attachTracks();
    const connection = this.#connection;
    const description = await (this.#isCaller
      ? connection.createOffer({ iceRestart: round > 1 })
      : connection.createAnswer());
    Object.assign(this.#own, { round, sdp: description.sdp, candidates: [] });
    this.#publish();
    await connection.setLocalDescription(description);
  }
  #addOwnCandidate(candidate: RTCIceCandidate | null): void {
    if (!candidate) this.lacksRelay.value = !this.#own.candidates.some((own) => own.candidate?.includes(' typ relay'));
    if (!candidate?.candidate) return;
    // The relay's candidates come last, but must not be the ones that do not fit.
    this.#own.candidates[candidate.type === 'relay' ? 'unshift' : 'push'](candidate.toJSON());
    this.#publish();
  }
  #publish(): void {
    const encode = (): Uint8Array => new TextEncoder().encode(JSON.stringify(this.#own));
    while (encode().length > signalBytesMax && this.#own.candidates.pop());
    if (this.#own.round > 0 || this.#own.wantedRound > 0) inBackground(this.#call.sendSignal(encode()));
  }

  async #receive(data: Uint8Array): Promise<void> {
    const theirs = JSON.parse(new TextDecoder().decode(data)) as Description;
    if (theirs.isLeaving) return this.#call.hangUp();
    this.remote.value = { isMuted: theirs.isMuted, hasVideo: theirs.hasVideo };
    if (this.#isCaller && theirs.wantedRound > this.#own.round) return this.#restart();
    if (theirs.round > this.#remoteRound && (!this.#isCaller || theirs.round === this.#own.round)) {
      if (!this.#isCaller && theirs.round > 1) await this.#renewCredentials();
      await this.#connection.setRemoteDescription({ type: this.#isCaller ? 'answer' : 'offer', sdp: theirs.sdp });
      this.#remoteRound = theirs.round;
      this.#addedCandidates.clear();
      this.#restartAtMs = performance.now() + roundMsMax;
      if (!this.#isCaller) await this.#describe(theirs.round);
    }
    if (theirs.round !== this.#remoteRound) return;
    for (const candidate of theirs.candidates) {
      if (this.#addedCandidates.has(candidate.candidate)) continue;
      this.#addedCandidates.add(candidate.candidate);
      await this.#connection.addIceCandidate(candidate).catch(() => undefined); // It belongs to an earlier round.
    }
  }

  #onConnectionState(): void {
    const { connectionState } = this.#connection;
    if (this.isConnected.peek() && connectionState !== 'connected')
      this.#restartAtMs = performance.now() + disconnectedMsMax;
    this.isConnected.value = connectionState === 'connected';
    this.#check();
  }
  #check(): void {
    const nowMs = performance.now();
    if (this.#call.state !== 'active') return;
    if (this.isConnected.peek()) {
      if (nowMs < this.#aliveAtMs) return;
      this.#aliveAtMs = nowMs + aliveMs;
      inBackground(this.#call.keepAlive());
    } else if (nowMs >= this.#restartAtMs) {
      this.#restartAtMs = nowMs + roundMsMax;
      this.#step(() => this.#restart());
    }
  }
  async #restart(): Promise<void> {
    if (!this.#isCaller) {
      this.#own.wantedRound = this.#own.round + 1;
      return this.#publish();
    }
    if (this.#remoteRound < this.#own.round) return; // The last offer is still on its way.
    await this.#renewCredentials();
    this.#restartAtMs = performance.now() + roundMsMax;
    await this.#describe(this.#own.round + 1);
  }
  // If the server does not respond, the old credentials may still work.
  async #renewCredentials(): Promise<void> {
    const timeout = new Promise<undefined>((resolve) => setTimeout(resolve, credentialsMsMax));
    const relay = await Promise.race([this.#call.conversation.account.api.relay().catch(() => undefined), timeout]);
    try {
      if (relay) this.#connection.setConfiguration({ ...this.#connection.getConfiguration(), iceServers: [relay] });
    } catch {
      // Some versions of Firefox cannot change the servers of a connection.
    }
  }
}
