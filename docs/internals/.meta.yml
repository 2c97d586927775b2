# On the site, a search lists the pages for users before these.
search:
  boost: 0.2
