// The recommended rules, and those that keep users' text from becoming markup and secrets from being stored.
import js from "@eslint/js";
import globals from "globals";

const parsesMarkup = ["innerHTML", "outerHTML", "insertAdjacentHTML", "setHTMLUnsafe", "createContextualFragment", "srcdoc"];

export default [
  js.configs.recommended,
  {
    languageOptions: { globals: { ...globals.browser, Chart: "readonly" } },
    rules: {
      eqeqeq: "error",
      "max-len": ["error", { code: 132, ignoreTemplateLiterals: true }],
      "max-lines": ["error", 500],
      "no-eval": "error",
      "no-implied-eval": "error",
      "no-new-func": "error",
      "no-restricted-globals": ["error", "sessionStorage", "DOMParser"],
      "no-restricted-properties": ["error", ...parsesMarkup.map((property) => ({ property, message: "Use h() of dom.js." }))],
      "no-var": "error",
      "prefer-const": "error",
    },
  },
];
