// The page of support_backend.js. It gets a new login whenever the previous one has expired.
import { Account } from '@chasqui/client';

const [list, notice, form, input] = ['ul', 'p', 'form', 'input'].map((tag) => document.querySelector(tag));
const item = (textContent) => Object.assign(document.createElement('li'), { textContent });

async function chat() {
  const response = await fetch('/chat-login', { method: 'POST' });
  if (response.status === 403) throw new Error('your account is suspended');
  if (!response.ok) throw new Error(`the login failed with status ${response.status}`);
  const { server, user, token, conversation } = await response.json();
  const store = `support-${user}`;
  const account = await Account.loginEmbedded({ server, token, store });
  const support = await account.conversation(conversation);
  async function render() {
    const messages = (await support.history({ limit: 100 })).filter(({ text }) => text);
    const nameOf = ({ isMine, from }) => (isMine ? 'You' : from.name || from.handle);
    const stored = messages.map((message) => item(`${nameOf(message)}: ${message.text}`));
    list.replaceChildren(...stored, ...account.sending.map(({ text }) => item(`Sending: ${text}`)));
  }
  for (const event of ['connection', 'message', 'receipt', 'update']) account.on(event, render);
  form.onsubmit = (event) => {
    event.preventDefault();
    const message = support.send(input.value);
    const report = (error) => message.state === 'failed' && alert(`"${message.text}" was not sent: ${error.message}`);
    message.until('accepted').catch(report);
    form.reset();
    render();
  };
  input.disabled = false;
  render().catch(console.error);
  const { cause, reason } = account.ended ?? (await account.once('ended'));
  input.disabled = true;
  await account.close({ timeoutMs: 0 });
  if (cause === 'expired') return;
  if (cause !== 'revoked') throw new Error(reason);
  await Account.forget({ store });
  list.replaceChildren();
  throw new Error('you were logged out');
}

try {
  for (;;) await chat();
} catch (error) {
  notice.textContent = `The chat has ended: ${error.message}`;
}
