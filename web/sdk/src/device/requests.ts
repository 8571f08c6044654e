// The types of Account.request(). They follow proto/client.proto, so a new request needs no change here.
import type { MessageInitShape } from '@bufbuild/protobuf';

import { ChasquiError } from '../base/error.js';
import type { ClientFrameSchema, ServerFrame } from '../gen/proto/client_pb.js';

export type RequestBody = NonNullable<MessageInitShape<typeof ClientFrameSchema>['body']>;
export type ResponseBody = ServerFrame['body'];
export type ResponseKind = NonNullable<ResponseBody['case']>;
export type ResponseOf<Kind extends ResponseKind> = Extract<ResponseBody, { case: Kind }>['value'];

export function expectResponse<Kind extends ResponseKind>(body: ResponseBody, kind: Kind): ResponseOf<Kind> {
  if (body.case === kind) return body.value as ResponseOf<Kind>;
  throw new ChasquiError('INTERNAL', `expected the response "${kind}", but the server sent "${String(body.case)}"`);
}
