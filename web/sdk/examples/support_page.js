// The page of support_backend.js. A visitor gets an account and a chat only with their first message.
const form = document.querySelector('form');
const chat = document.querySelector('chasqui-chat');
let question = '';

chat.getToken = async () => {
  const response = await fetch(question ? '/chat-login?start' : '/chat-login', { method: 'POST' });
  if (response.status === 403) form.replaceChildren('Your account is suspended.');
  if (response.status === 403 || response.status === 204) return null;
  if (!response.ok) throw new Error(`the login failed with status ${response.status}`);
  const { token, conversation } = await response.json();
  chat.setAttribute('conversation', conversation);
  return token;
};

form.addEventListener('submit', (event) => {
  event.preventDefault();
  question = form.elements.question.value;
  chat.hidden = false;
  chat.reconnect();
});

chat.addEventListener('chasqui-ready', async ({ detail: { account } }) => {
  form.hidden = true;
  chat.hidden = false;
  if (!question) return;
  (await account.conversation(chat.getAttribute('conversation'))).send(question);
  question = '';
});
