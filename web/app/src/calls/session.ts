// One call in this page, from the first click or ring until its screen closes.
import type { Call, ChasquiError, Conversation, RelayServer } from '@chasqui/client';
import { computed, effect, signal } from '@preact/signals';

import { inBackground } from '../in_background.js';
import { playsSound } from '../push/preferences.js';
import { Capture } from './capture.js';
import { Peer } from './peer.js';
import type { Problem, Status } from './screen_texts.js';
import { shownCall, type ShownCall } from './state.js';
import { playTone } from './tones.js';

const endedShownMs = 2_500;

function problemOf(error: unknown): Problem {
  const { code } = error as ChasquiError;
  if (code === 'UNAVAILABLE' || code === 'DEADLINE_EXCEEDED') return 'offline';
  return code === 'FAILED_PRECONDITION' && /already in a call/.test(String(error)) ? 'inCall' : 'server';
}

export class CallSession implements ShownCall {
  readonly conversation: Conversation;
  readonly problem = signal<Problem | undefined>(undefined);
  readonly capture = new Capture((problem) => (this.problem.value = problem));
  readonly peer = signal<Peer | undefined>(undefined);
  readonly isSmall = signal(false);
  readonly connectedAtMs = signal<number | undefined>(undefined); // by performance.now()
  readonly speaker = new Audio(); // It is not in the page, so the sound goes on whatever the page shows.
  readonly #hasVideo: boolean;
  readonly #stops: (() => void)[] = [];
  readonly #call = signal<{ call: Call } | undefined>(undefined); // It is replaced whenever the call changes.
  readonly #isPreparing = signal(false);
  #relay: RelayServer | undefined;
  #isClosed = false;

  // Undefined while the two sides are connected.
  readonly status = computed((): Status | undefined => {
    const call = this.#call.value?.call;
    if (call?.state === 'ended') {
      const { outcome = 'completed' } = call;
      return outcome === 'merged' || outcome === 'answered-elsewhere' ? 'completed' : outcome;
    }
    if (this.#isPreparing.value) return 'preparing';
    if (!call) return 'notStarted';
    if (call.state === 'calling') return 'calling';
    if (call.state === 'ringing') return call.hasVideo ? 'ringingVideo' : 'ringingVoice';
    if (this.peer.value?.isConnected.value) return undefined;
    return this.connectedAtMs.value === undefined ? 'connecting' : 'reconnecting';
  });

  static dial(conversation: Conversation, hasVideo: boolean): void {
    const current = shownCall.peek();
    if (current && !current.isOver) current.expand();
    else void new CallSession(conversation, hasVideo).dial();
  }
  static ring(call: Call): void {
    const current = shownCall.peek();
    // The user is about to call the same person, and the two calls will become one.
    if (current instanceof CallSession && current.conversation === call.conversation && current.#isPreparing.peek())
      return;
    new CallSession(call.conversation, call.hasVideo).#follow(call);
  }

  private constructor(conversation: Conversation, hasVideo: boolean) {
    this.conversation = conversation;
    this.#hasVideo = hasVideo;
    this.speaker.autoplay = true;
    shownCall.peek()?.close();
    const { capture } = this;
    this.#stops.push(
      effect(() =>
        this.peer.value?.send(
          capture.microphone.value,
          capture.screen.value ?? capture.camera.value,
          capture.isMuted.value,
        ),
      ),
      effect(() => {
        if (this.peer.value?.isConnected.value)
          this.connectedAtMs.value = this.connectedAtMs.peek() ?? performance.now();
      }),
      effect(() => {
        const peer = this.peer.value;
        if (!peer) return;
        if (peer.lacksRelay.value && ['connecting', 'reconnecting'].includes(this.status.value ?? ''))
          this.problem.value = 'relay';
        else if (peer.isConnected.value && this.problem.peek() === 'relay') this.problem.value = undefined;
      }),
      effect(() => {
        const status = this.status.value;
        const mayRing = playsSound.value && !this.isSmall.value && !conversation.settings.isMuted;
        if (status === 'calling') return playTone('calling');
        return status?.startsWith('ringing') && mayRing ? playTone('ringing') : undefined;
      }),
    );
    addEventListener('beforeunload', this.#confirmLeaving);
    addEventListener('pagehide', this.#onPageHide);
    shownCall.value = this;
  }

  get isOver(): boolean {
    return !this.#isPreparing.value && (this.#call.value?.call.state ?? 'ended') === 'ended';
  }
  get isRinging(): boolean {
    return this.#call.value?.call.state === 'ringing';
  }
  get hasVideo(): boolean {
    return this.#hasVideo;
  }
  expand(): void {
    this.isSmall.value = false;
  }

  dial(): Promise<void> {
    return this.#prepare(this.#hasVideo, async () => {
      const call = await this.conversation.call({ video: this.#hasVideo });
      if (this.#isClosed) await call.hangUp();
      else this.#follow(call);
    });
  }
  answer(hasVideo: boolean): Promise<void> {
    return this.#prepare(hasVideo, async () => {
      await this.#call.peek()?.call.answer();
      this.#markSeen();
    });
  }
  hangUp(): void {
    const call = this.#call.peek()?.call;
    if (call?.state === 'ringing') this.#markSeen();
    inBackground(call?.hangUp());
    this.close();
  }
  // A call that only rings here goes on ringing on the other devices.
  close(): void {
    this.#isClosed = true;
    this.#leave();
    this.#release();
    for (const stop of this.#stops.splice(0)) stop();
    if (shownCall.peek() === this) shownCall.value = undefined;
  }

  async #prepare(hasVideo: boolean, proceed: () => Promise<void>): Promise<void> {
    if (this.#isPreparing.peek()) return;
    const { account } = this.conversation;
    const isSupported = typeof RTCPeerConnection === 'function' && 'mediaDevices' in navigator;
    this.problem.value = !isSupported ? 'unsupported' : account.isOnline ? undefined : 'offline';
    if (this.problem.peek()) return;
    this.#isPreparing.value = true;
    try {
      const relay = account.api.relay();
      inBackground(relay); // It is awaited after the permission prompt.
      if (!(await this.capture.start(hasVideo))) return;
      this.#relay = await relay;
      if (!this.#isClosed) await proceed();
    } catch (error) {
      for (const source of ['microphone', 'camera'] as const) this.capture.close(source);
      if (this.#call.peek()?.call.state !== 'ended') this.problem.value = problemOf(error);
    } finally {
      this.#isPreparing.value = false;
    }
  }
  // The call's message is read, unless that would mark earlier messages as read too.
  #markSeen(): void {
    const { unread, last } = this.conversation;
    if (unread === 1 && last?.content.kind === 'call') inBackground(last.markRead());
  }

  #follow(call: Call): void {
    this.#stops.push(call.on('change', () => this.#onChange(call)));
    this.#onChange(call);
  }
  #onChange(call: Call): void {
    if (this.#isClosed) return;
    this.#call.value = { call };
    if (call.state === 'ended') {
      const hasTakenPart = this.peer.peek() !== undefined && call.outcome !== 'answered-elsewhere';
      this.#release();
      if (call.outcome !== 'failed' || this.problem.peek() !== 'relay') this.problem.value = undefined;
      if (!hasTakenPart) return this.close();
      // The user should learn of a failure, even after looking away.
      const timer = call.outcome === 'failed' ? undefined : setTimeout(() => this.close(), endedShownMs);
      this.#stops.push(() => clearTimeout(timer));
    } else if (call.state !== 'ringing' && this.#relay && this.peer.peek()?.isCaller !== call.isOutgoing) {
      this.peer.peek()?.close(); // Both have called at once, and this side has become the callee.
      const peer = new Peer(call, this.#relay);
      this.speaker.srcObject = peer.audio;
      this.peer.value = peer;
    }
  }
  #release(): void {
    removeEventListener('beforeunload', this.#confirmLeaving);
    removeEventListener('pagehide', this.#onPageHide);
    this.peer.peek()?.close();
    this.peer.value = undefined;
    this.capture.stop();
    this.speaker.srcObject = null;
  }
  readonly #confirmLeaving = (event: Event): void => {
    if (this.peer.peek()) event.preventDefault();
  };
  readonly #onPageHide = (): void => {
    this.peer.peek()?.announceLeaving();
    this.#leave();
  };
  readonly #leave = (): void => {
    if (this.peer.peek()) inBackground(this.#call.peek()?.call.hangUp());
  };
}
