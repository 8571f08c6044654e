// The button that opens a chat's menu, in the chat list and in the chat's header.
import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';

import { sheet, type MenuItem } from '../place.js';
import { IconButton } from '../views/icon.js';
import { organizeTexts } from './texts.js';

export function openChatMenu(conversation: Conversation, anchor: Element, extra: MenuItem[] = []): void {
  sheet.value = { kind: 'chatMenu', conversation, at: anchor.getBoundingClientRect(), extra };
}

interface Props {
  conversation: Conversation;
  extra?: MenuItem[]; // shown first
  tabIndex?: number;
}

export function ChatMenuButton({ conversation, extra, tabIndex = 0 }: Props): JSX.Element {
  return (
    <IconButton
      icon="more"
      class="chat-menu-button"
      label={organizeTexts().chatMenu}
      tabIndex={tabIndex}
      onClick={({ currentTarget }) => openChatMenu(conversation, currentTarget, extra)}
    />
  );
}
