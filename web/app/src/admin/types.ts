// The members of the HTTP API's responses that the console reads. proto/api.proto documents them.

export interface Page<Item> {
  items: Item[];
  next_cursor?: string;
}

export interface User {
  id: string;
  handle?: string;
}

export interface Issuer {
  credential: 'unknown' | 'password' | 'identity' | 'device' | 'admin_socket';
  handle?: string;
  device?: number;
  is_kept?: boolean;
  kept_by?: string;
}

export interface Grant {
  id: string;
  kind: string;
  account?: string;
  name?: string;
  scopes: string[];
  issuer?: Issuer;
  expires_ms?: number;
  has_ended: boolean;
}

export interface Device {
  id: number;
  name: string;
  created_ms: number;
  last_seen_ms: number;
  network?: string;
  scopes: string[];
  hook_conversation?: string;
  issuer?: Issuer;
  has_ended?: boolean;
  link_expires_ms?: number;
}

export interface Webhook {
  url: string;
  last_success_ms?: number;
  last_error?: string;
  last_error_ms?: number;
  issuer?: Issuer;
  is_disabled?: boolean;
}

export interface Backlog {
  conversation: string;
  peer?: User;
  next_seq: number;
  last_seq: number;
  failures: number;
  last_error?: string;
  last_error_ms?: number;
}

export interface Account {
  id: string;
  handle: string;
  name?: string;
  created_ms: number;
  is_admin: boolean;
  is_bot: boolean;
  is_suspended: boolean;
  has_password: boolean;
  has_sso: boolean;
  has_totp: boolean;
  must_set_up_totp?: boolean;
  has_admin_token?: boolean;
  application?: User;
  sso_linked_by?: Issuer;
  scim?: { bot: User; user_name?: string; external_id?: string; is_active: boolean };
  password_reset_ms?: number;
  password_reset_by?: string;
  devices: Device[];
  webhook?: Webhook;
}

export interface Settings {
  registration: 'open' | 'invite' | 'closed';
  password_login: boolean;
  sso_name?: string;
}

export interface Link {
  url: string;
  expires_ms: number;
}

export interface Group {
  id: string;
  title: string;
  description: string;
  created_ms: number;
  owner: User;
  needs_owner: boolean;
  member_count: number;
  is_full: boolean;
  shows_history: boolean;
  is_default: boolean;
  claim_value?: string;
  members: { user: User & { is_bot?: boolean }; role: 'member' | 'admin' | 'owner' }[];
}

export interface Invitation {
  id: string;
  note: string;
  created_ms: number;
  expires_ms: number;
  max_uses: number;
  uses: number;
  created_by?: string;
  issuer?: Issuer;
  has_ended?: boolean;
  used_by?: string[];
  groups?: string[];
}

export interface Attachment {
  size_bytes: number;
  type?: string;
  name?: string;
  url: string;
}

export interface Message {
  time_ms: number;
  text?: string;
  attachments: Attachment[];
  location?: string;
  options: string[];
}

export interface Report {
  id: string;
  created_ms: number;
  reporter: User;
  user: User;
  reason: string;
  message?: Message;
  original_text?: string;
  resolution?: string;
  resolved_by?: string;
}

export interface AuditEntry {
  id: string;
  time_ms: number;
  actor?: string;
  action: string;
  target: string;
  detail: string;
  network?: string;
  category?: 'administration' | 'access';
  attempts?: number;
}
