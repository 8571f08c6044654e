// Cleans up codes and links that users paste. Empty input gives undefined, which JSON omits from a request.

// Authenticator apps display "123 456", and Arabic and Persian keyboards type their own digits.
export function normalizeTotp(code = ''): string | undefined {
  return code.replace(/\s/g, '').replace(/[٠-٩۰-۹]/g, (digit) => String(digit.charCodeAt(0) % 16)) || undefined;
}

// Accepts an invitation or password reset link, or only its token.
export function tokenOf(link = ''): string | undefined {
  return link.replace(/\s/g, '').replace(/^.*#(invite|reset)=/, '') || undefined;
}
