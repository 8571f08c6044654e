// Logs in, follows the app's life cycle, registers for pushes, and shows one chat.
import { Account, ChasquiError, type Conversation } from '@chasqui/client';
import { registerPush } from '@chasqui/client/native';
import { addPushTokenListener, getDevicePushTokenAsync, requestPermissionsAsync } from 'expo-notifications';
import { useEffect, useState, type ReactNode } from 'react';
import { Alert, AppState, Button, Platform, TextInput, View } from 'react-native';

import { Chat } from './Chat';

const options = { server: 'https://chat.example.org', store: 'main', recentFirst: true };
const partner = 'beto';

const report = (error: Error): void => Alert.alert(error.message);

// A store can be open only once, so this happens outside of React.
const stored = Account.open(options).catch((error: unknown) => {
  if (error instanceof ChasquiError && error.code === 'NOT_FOUND') return undefined;
  throw error;
});

async function enablePush(account: Account): Promise<void> {
  if (!(await requestPermissionsAsync()).granted) return;
  const register = ({ data }: { data: unknown }): Promise<void> =>
    registerPush(account, { app: Platform.OS, token: String(data) });
  await register(await getDevicePushTokenAsync());
  addPushTokenListener((token) => void register(token).catch(report));
}

function start(account: Account): Promise<Conversation> {
  account.on('error', report);
  AppState.addEventListener('change', (state) => {
    if (state === 'background') account.suspend().catch(report);
    if (state === 'active') account.resume().catch(report);
  });
  enablePush(account).catch(report);
  return account.conversation(partner);
}

export function App(): ReactNode {
  const [conversation, setConversation] = useState<Conversation | 'none'>();
  const [handle, setHandle] = useState('');
  const [password, setPassword] = useState('');
  useEffect(() => {
    stored.then(async (account) => setConversation(account ? await start(account) : 'none')).catch(report);
  }, []);
  if (conversation !== 'none') return conversation && <Chat conversation={conversation} />;
  const logIn = (): void =>
    void Account.login({ ...options, handle, password })
      .then(start)
      .then(setConversation, report);
  return (
    <View style={{ flex: 1, justifyContent: 'center', padding: 24, gap: 16 }}>
      <TextInput placeholder="Username" autoCapitalize="none" autoCorrect={false} onChangeText={setHandle} />
      <TextInput placeholder="Password" secureTextEntry onChangeText={setPassword} />
      <Button title="Log in" onPress={logIn} />
    </View>
  );
}
