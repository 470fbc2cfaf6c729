import { operation } from '../../module/operation.ts';
import { TOKEN_TERMS_SINCE } from '../../rules-version.ts';
import { struct } from '../../types/codec.ts';
import { CREATION_REFUSALS, createToken, creationFields } from './create.ts';
import { tokenTerms } from './token.ts';

/** Like {@link create}, for a token with terms that can never be changed. */
export const createWithTerms = operation({
  kind: 'tokens.createWithTerms',
  since: TOKEN_TERMS_SINCE,
  schema: struct({ ...creationFields, terms: tokenTerms }),
  refusals: CREATION_REFUSALS,
  apply: (context, creation) => createToken(context, creation, creation.terms),
});
