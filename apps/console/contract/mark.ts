// The console's name and mark, for the browser's tab and the bar on top. The mark is docs/public/mark.svg.
export const consoleName = "Blumfeld Console";

const mark = [
  '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32"><title>Blumfeld</title>',
  '<rect width="32" height="32" rx="7" fill="#17553f"/>',
  '<path d="M16 16v11M7.5 21v6M24.5 21v6" stroke="#8fdcae" stroke-width="2" stroke-linecap="round"/>',
  '<g fill="#fff"><circle cx="16" cy="6.7" r="2.7"/><circle cx="20.1" cy="9.7" r="2.7"/>',
  '<circle cx="18.5" cy="14.5" r="2.7"/><circle cx="13.5" cy="14.5" r="2.7"/>',
  '<circle cx="11.9" cy="9.7" r="2.7"/></g><circle cx="16" cy="11" r="2.5" fill="#ffc247"/>',
  '<circle cx="7.5" cy="19.5" r="3" fill="#ff8a75"/><circle cx="24.5" cy="19.5" r="3" fill="#9cc4ff"/></svg>',
].join("");

export const markUrl = `data:image/svg+xml,${encodeURIComponent(mark)}`;
