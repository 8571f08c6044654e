// Types of the two public references from a child to its parent: `conversation.account` and `message.conversation`.
//
// Applications need the full class behind each reference, but a child module must not import its parent. So account.ts
// and conversation.ts each add their class here by declaration merging. A child only stores and exposes the reference.
// It calls its parent through a narrow interface: ConversationHost or MessageHost.

// eslint-disable-next-line @typescript-eslint/no-empty-object-type -- filled by declaration merging
export interface Parents {}
