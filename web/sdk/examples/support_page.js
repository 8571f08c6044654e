// The page of support_backend.js. The visitor's first message starts the chat, and an expired login is renewed.
import { Account } from '@chasqui/client';

const [list, notice, form, input] = ['ul', 'p', 'form', 'input'].map((tag) => document.querySelector(tag));
const item = (textContent) => Object.assign(document.createElement('li'), { textContent });
const nameOf = ({ isMine, from }) => (isMine ? 'You' : from.name || from.handle);
const waiting = []; // Texts wait here while there is no login.
let lines = [];

function show(state = 'Waiting') {
  list.replaceChildren(...[...lines, ...waiting.map((text) => `${state}: ${text}`)].map(item));
}

// Returns nothing if the visitor has neither a chat nor a message to start one with.
async function logIn() {
  const url = waiting.length > 0 ? '/chat-login?start' : '/chat-login';
  const response = await fetch(url, { method: 'POST', signal: AbortSignal.timeout(30_000) });
  const { ok, status } = response;
  if (status === 204) return undefined;
  if (!ok) {
    const error = new Error(status === 403 ? 'your account is suspended' : `the login failed with status ${status}`);
    throw Object.assign(error, { isFinal: status < 500 && status !== 429 });
  }
  const { server, user, token, conversation } = await response.json();
  const store = `support-${user}`;
  return { store, conversation, account: await Account.loginEmbedded({ server, token, store }) };
}

async function logInWithRetries() {
  for (let delayMs = 500; ; delayMs = Math.min(2 * delayMs, 20_000)) {
    try {
      return await logIn();
    } catch (error) {
      if (error.isFinal) throw error;
      notice.textContent = `Trying again: ${error.message}`;
      await new Promise((resolve) => setTimeout(resolve, delayMs * (0.5 + Math.random())));
    }
  }
}

// Returns when the login has expired.
async function chat({ account, store, conversation }) {
  const support = await account.conversation(conversation);
  const timeline = support.timeline({ pageSize: 100 });
  function render() {
    const messages = timeline.snapshot.messages.filter(({ text, state }) => text && state !== 'failed');
    lines = messages.map((message) => `${message.state === 'sending' ? 'Sending' : nameOf(message)}: ${message.text}`);
    show();
    const last = messages.findLast(({ number }) => number);
    if (!document.hidden && last && !account.ended) support.markRead(last).catch(console.error);
  }
  function sendWaiting() {
    if (account.ended) return;
    for (const text of waiting.splice(0)) {
      const message = support.send(text);
      const report = (error) => message.state === 'failed' && alert(`"${text}" was not sent: ${error.message}`);
      message.until('accepted').catch(report);
    }
  }
  timeline.on('change', render);
  document.onvisibilitychange = render;
  form.onsubmit = sendWaiting;
  sendWaiting();
  const { cause, reason } = account.ended ?? (await account.once('ended'));
  timeline.close();
  await account.close({ timeoutMs: 0 });
  if (cause === 'expired') return;
  if (cause !== 'revoked') throw new Error(reason);
  await Account.forget({ store });
  lines = [];
  throw new Error('you were logged out');
}

// This listener runs before form.onsubmit.
form.addEventListener('submit', (event) => {
  event.preventDefault();
  waiting.push(input.value);
  form.reset();
  show();
});
input.disabled = false;
try {
  for (;;) {
    const login = await logInWithRetries();
    notice.textContent = '';
    if (login) await chat(login);
    else if (waiting.length === 0) await new Promise((resolve) => (form.onsubmit = resolve));
  }
} catch (error) {
  input.disabled = true;
  notice.textContent = `The chat has ended: ${error.message}`;
  show('Not sent');
}
