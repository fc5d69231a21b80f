/** The deposito logo as inline SVG: three filled squares for replicas, and a hollow one for a replica being created. */
export function Logo() {
  return (
    <svg class="brand-mark" viewBox="0 0 16 16" width="16" height="16" aria-hidden="true">
      <rect x="1" y="1" width="6" height="6" fill="currentColor" />
      <rect x="9" y="1" width="6" height="6" fill="currentColor" />
      <rect x="1" y="9" width="6" height="6" fill="currentColor" />
      <rect x="9.75" y="9.75" width="4.5" height="4.5" fill="none" stroke="currentColor" stroke-width="1.5" />
    </svg>
  );
}
