// The theme passes each query through this function. Characters that its search would take for operators become spaces, so
// that a flag or a line of a log can be searched for. Chinese has no spaces between words, so a term may match anywhere.
window.__search = {
  transform: (query) =>
    query
      .replace(/["*+\-:^~]/g, " ")
      .replace(/\p{Script=Han}+/gu, " *$&")
      .trim(),
};
