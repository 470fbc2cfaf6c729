/** Most tokens that are contracts have 18 decimals. Zeros after the second would only hide the number. */
export const withoutLateZeros = (amount: string): string => amount.replace(/(\.\d\d\d*?)0+$/, '$1');
