// The text of a message that a search looks at.
import type { Payload } from '../gen/proto/client_pb.js';

// core/shard/message_query.cc searches the same text.
export function searchTextOf({ content, linkPreview }: Payload): string {
  switch (content.case) {
    case 'text':
      if (!linkPreview || !content.value.includes(linkPreview.url)) return content.value;
      return [content.value, linkPreview.title, linkPreview.description].filter(Boolean).join('\n');
    case 'files':
      return [content.value.caption, ...content.value.attachments.map(({ name }) => name)].join('\n');
    case 'poll':
      return [content.value.question, ...content.value.options].join('\n');
    case 'location':
      return content.value.name;
    case 'contact':
      return [content.value.name, content.value.phone].filter(Boolean).join('\n');
    default:
      return '';
  }
}
