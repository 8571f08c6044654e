// A bot that streams its answers. It needs no public URL and no package.
//
//   chasqui admin bot create support
//   export TOKEN=$(chasqui admin bot token support --scope messages:read --scope messages:write)
//   SERVER=http://127.0.0.1:8080 node streaming_bot.js
import { setTimeout as sleep } from 'node:timers/promises';

const { SERVER, TOKEN } = process.env;
if (!SERVER || !TOKEN) throw new Error("set SERVER to the server's URL, and TOKEN to a bot token");

// Replace this with your model.
async function* generate(question) {
  const excerpt = [...question].slice(0, 200).join(''); // Slicing the string itself could split an emoji.
  for (const word of `You asked: "${excerpt}" Here is my answer, one word at a time.`.split(/(?= )/)) {
    await sleep(150);
    yield word;
  }
}

// Sends a request once. A network error counts as 503.
async function attempt(method, path, body, headers) {
  try {
    const response = await fetch(`${SERVER}/v1${path}`, {
      method,
      headers: { Authorization: `Bearer ${TOKEN}`, ...headers },
      body: body && JSON.stringify(body),
    });
    return { status: response.status, body: response.status === 204 ? {} : await response.json() };
  } catch (error) {
    return { status: 503, body: { detail: error.message } };
  }
}

// Repeats a request until its outcome is final.
async function request(...parts) {
  for (;;) {
    const result = await attempt(...parts);
    if (result.status !== 429 && result.status < 500) return result;
    console.error(`retrying: ${result.body.detail}`);
    await sleep(result.body.retry_after_ms || 1000);
  }
}

async function answer({ id, data: { conversation, text: question } }) {
  const stream = `/conversations/${conversation}/stream`;
  let text = '';
  let isGenerating = true;

  // Sends one update at a time. An unchanged text is repeated, because readers drop it after 10 seconds.
  async function showProgress() {
    for (let shown, shownAt; isGenerating; await sleep(100)) {
      if (text === shown && Date.now() - shownAt < 3000) continue;
      [shown, shownAt] = [text, Date.now()];
      const { status } = await attempt('PUT', stream, { text });
      if (status === 429 || status >= 500) shown = undefined; // The next update includes this text.
    }
  }
  const showing = showProgress();
  for await (const piece of generate(question)) text += piece;
  isGenerating = false;
  await showing; // An update that arrived after the message would start a new stream.

  // With this key, an event that comes again after a crash gets no second answer.
  const message = { to: conversation, text, mentions_everyone: false }; // The answer may quote "@everyone".
  const { status, body } = await request('POST', '/messages', message, { 'Idempotency-Key': id });
  const isAnswered = status === 201 || body.reason === 'IDEMPOTENCY_KEY_REUSED'; // The first answer had another text.
  if (!isAnswered) console.error(`not answered: ${body.detail}`);
  if (status !== 201 || body.is_replay) await attempt('DELETE', stream);
}

for (let query = ''; ;) {
  const { status, body } = await request('GET', `/events?wait_s=50${query}`);
  if (status !== 200) throw new Error(body.detail);
  // The conversations of a page are answered concurrently, and each in order.
  const work = new Map();
  for (const item of body.items) {
    const { type, text, sender, conversation } = item.data;
    if (type !== 'message' || !text || sender.is_bot) continue;
    const earlier = work.get(conversation) ?? Promise.resolve();
    const done = earlier.then(() => answer(item));
    work.set(conversation, done);
  }
  await Promise.all(work.values());
  query = `&cursor=${encodeURIComponent(body.next_cursor)}`; // The next poll confirms these events.
}
