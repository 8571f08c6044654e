// Logs in and out, follows the app's life cycle, and shows one chat.
import { Account, ChasquiError, type Conversation } from '@chasqui/client';
import { useEffect, useState, type ReactNode } from 'react';
import { Alert, AppState, Button, Text, TextInput, View } from 'react-native';

import { Chat } from './Chat';
import { followPushToken, stopPushes } from './push';

const options = { server: 'https://chat.example.org', store: 'main', recentFirst: true };
const partner = 'beto';

const report = (error: Error): void => Alert.alert(error.message);

// A store can be open only once, so this happens outside of React.
const stored = Account.open(options).catch((error: unknown) => {
  if (error instanceof ChasquiError && error.code === 'NOT_FOUND') return undefined;
  throw error;
});

export function App(): ReactNode {
  const [account, setAccount] = useState<Account | undefined | null>(null); // null until the store is open
  const [handle, setHandle] = useState('');
  const [password, setPassword] = useState('');
  useEffect(() => void stored.then(setAccount, report), []);
  if (account === null) return null;
  if (account) return <Session account={account} onEnd={setAccount} />;
  // With `reauthenticate`, a login that has expired keeps its unsent messages.
  const logIn = (): void =>
    void Account.login({ ...options, handle, password, reauthenticate: true }).then(setAccount, report);
  return (
    <View style={{ flex: 1, justifyContent: 'center', padding: 24, gap: 16 }}>
      <TextInput placeholder="Username" autoCapitalize="none" autoCorrect={false} onChangeText={setHandle} />
      <TextInput placeholder="Password" secureTextEntry onChangeText={setPassword} />
      <Button title="Log in" onPress={logIn} />
    </View>
  );
}

async function logOut(account: Account): Promise<void> {
  if (account.isOnline) return account.logOut();
  await stopPushes(); // Without a connection, the server cannot learn of the logout.
  await account.close({ timeoutMs: 0 });
  await Account.forget(options);
}

function Session({ account, onEnd }: { account: Account; onEnd: (none: undefined) => void }): ReactNode {
  const [conversation, setConversation] = useState<Conversation>();
  const [trouble, setTrouble] = useState('');
  useEffect(() => {
    account.conversation(partner).then(setConversation, report);
    const lifeCycle = AppState.addEventListener('change', (state) => {
      if (state === 'background') account.suspend().catch(report);
      if (state === 'active') account.resume().catch(report);
    });
    const stops = [
      () => lifeCycle.remove(),
      followPushToken(account, report),
      account.on('connection', ({ isOnline }) => setTrouble(isOnline ? '' : account.trouble)),
      account.on('ended', async ({ cause }) => {
        await account.close({ timeoutMs: 0 });
        if (cause === 'revoked') await Account.forget(options);
        onEnd(undefined);
      }),
    ];
    return () => stops.forEach((stop) => stop());
  }, [account, onEnd]);
  return (
    <View style={{ flex: 1, marginVertical: 48, marginHorizontal: 16 }}>
      <Button title="Log out" onPress={() => void logOut(account).then(() => onEnd(undefined), report)} />
      <Text>{trouble}</Text>
      {conversation && <Chat conversation={conversation} />}
    </View>
  );
}
