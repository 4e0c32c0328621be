// Loads main.js. The server embeds this script in the page, and the Content Security Policy trusts
// only this script and the modules that it loads. The URL is computed here because the page can be
// served under any path, with or without a trailing slash.

const script = document.createElement('script');
script.type = 'module';
script.src = `${location.origin}${location.pathname.replace(/\/$/, '')}/scripts/main.js`;
document.head.append(script);
