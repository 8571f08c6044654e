// A chat screen. The timeline merges stored, fetched, live and unsent messages, so this only renders one array.
import type { Conversation, Message, Timeline } from '@chasqui/client';
import { useEffect, useRef, useState, type ReactNode } from 'react';
import { AppState, Button, FlatList, KeyboardAvoidingView, Text, TextInput } from 'react-native';

export function Chat({ conversation }: { conversation: Conversation }): ReactNode {
  const timeline = useRef<Timeline>(undefined);
  const [newestFirst, setNewestFirst] = useState<Message[]>([]);
  const [draft, setDraft] = useState('');
  useEffect(() => {
    const opened = (timeline.current = conversation.timeline());
    opened.subscribe(({ messages }) => {
      setNewestFirst([...messages].reverse());
      if (AppState.currentState === 'active') conversation.markRead().catch(console.warn);
    });
    return () => opened.close();
  }, [conversation]);
  const send = (): void => {
    conversation.send(draft);
    setDraft('');
  };
  return (
    <KeyboardAvoidingView behavior="padding" style={{ flex: 1 }}>
      <FlatList
        inverted
        data={newestFirst}
        keyExtractor={({ id }, i) => id ?? String(i)}
        onEndReached={() => void timeline.current?.loadOlder().catch(console.warn)}
        renderItem={({ item: { from, text, isMine, state } }) => (
          <Text style={{ padding: 8 }}>{isMine ? `${text} (${state})` : `${from.name || from.handle}: ${text}`}</Text>
        )}
      />
      <TextInput placeholder="Message" multiline value={draft} onChangeText={setDraft} />
      <Button title="Send" disabled={!draft.trim()} onPress={send} />
    </KeyboardAvoidingView>
  );
}
